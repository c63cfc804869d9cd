import django_site
from django.db import connection


def test_two_children_are_added_at_once(search):
    django_site.start()
    from treebeard.mp_tree import MP_Node

    class Node(MP_Node):
        class Meta:
            app_label = "tree"

    with connection.schema_editor() as editor:
        editor.create_model(Node)

    def plant():
        Node.objects.all().delete()
        Node.add_root()

    def add_child():
        Node.objects.get(depth=1).add_child()

    def tree():
        return list(Node.objects.values_list("path", "numchild"))

    search(add_child, add_child, setup=plant, observe=tree, refusals=[])
