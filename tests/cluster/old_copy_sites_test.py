"""The undeclared copy of old_copy_test.py, with three sites of four servers."""

import unittest

import old_copy_test
from site_loss_case import InitCluster


class MadeByInit(old_copy_test.Undeclared):
    cluster_type = InitCluster
    local = "pbft"


class StewardProtocol(old_copy_test.Undeclared):
    wide = "steward"
    local = "pbft"


if __name__ == "__main__":
    unittest.main()
