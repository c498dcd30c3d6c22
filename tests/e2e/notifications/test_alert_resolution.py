"""Tests an alert that takes a minute to resolve. test_alerts.py triggers the alert, and other tests run meanwhile."""
from notifications import test_alerts


class Later(test_alerts.AlertCase):
    def test_the_alert_about_a_new_coordinator_resolves_after_a_minute(self):
        if self.changed is None:  # test_alerts.py has not run
            self.change_coordinator()
        since, labels = self.changed
        self.wait_alert("CoordinatorChanged", "resolved", since, 90, **labels)
