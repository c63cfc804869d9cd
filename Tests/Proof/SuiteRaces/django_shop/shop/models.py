import uuid

from django.db import models


class Account(models.Model):
    address = models.TextField()
    token = models.UUIDField(default=uuid.uuid4)
    created = models.DateTimeField(auto_now_add=True)
    cents = models.IntegerField(default=0)
    is_reminded = models.BooleanField(default=False)
    visits = models.IntegerField(default=0)

    def save(self, **options):
        self.address = self.address.strip()
        super().save(**options)


class Code(models.Model):
    text = models.TextField()


class Invoice(models.Model):
    number = models.TextField(unique=True)
    clerk = models.TextField(default="")


class Payment(models.Model):
    invoice = models.ForeignKey(Invoice, models.CASCADE)
