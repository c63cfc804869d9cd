import contextlib

import django_site
from django.db import IntegrityError, connection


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
        # Without this, an IntegrityError would count as a caller that has given up.
        with contextlib.suppress(IntegrityError):
            Node.objects.get(depth=1).add_child()

    search(add_child, add_child, setup=plant, observe=lambda: list(Node.objects.values_list("path", "numchild")))
