import django_site


def test_two_schedulers_start_a_task_once(search):
    django_site.start("django_q", Q_CLUSTER={"orm": "default", "log_level": "ERROR"})
    from django_q.cluster import scheduler
    from django_q.models import OrmQ, Schedule

    def schedule():
        OrmQ.objects.all().delete()
        Schedule.objects.all().delete()
        Schedule.objects.create(func="os.getpid", repeats=1)

    search(scheduler, scheduler, setup=schedule, observe=OrmQ.objects.count)
