"""Uses the client that test_generated_client.py has generated. Arguments: the URLs of Weir and of a webhook."""

import io
import sys

from weir_client import Client, models
from weir_client.api.alerts import (
    get_alerts,
    get_incidents,
    get_notification,
    post_incidents_by_id_acknowledge,
    post_notification_by_name_test,
    put_notification_by_name,
)
from weir_client.api.history import get_history_capture_by_agents_pcapng, get_history_metric_by_agents_and_metrics_csv
from weir_client.api.protection import get_protection_attacks
from weir_client.api.topology import put_topology_import
from weir_client.api.workloads import get_workloads, put_workload_by_name
from weir_client.types import File

client = Client(sys.argv[1], raise_on_unexpected_status=True)

for problems in False, "critical":
    body = models.PutNotificationByNameBody.from_dict({"url": sys.argv[2], "format": "teams", "problems": problems})
    assert put_notification_by_name.sync_detailed("chat", client=client, body=body).status_code == 204
    assert get_notification.sync(client=client)["chat"].problems == problems
assert post_notification_by_name_test.sync_detailed("chat", client=client).status_code == 204
assert post_notification_by_name_test.sync("absent", client=client).error.status == 404

(alert,) = get_alerts.sync(client=client).alerts
post_incidents_by_id_acknowledge.sync(alert["id"], client=client)
assert [one["id"] for one in get_incidents.sync(client=client).incidents if one["acknowledged"]] == [alert["id"]]
assert get_protection_attacks.sync(client=client).attacks == []

put_workload_by_name.sync("job", client=client, body=models.PutWorkloadByNameBody(addresses=["192.0.2.1"]))
assert [workload["name"] for workload in get_workloads.sync(client=client).workloads] == ["job"]

cables = File(io.BytesIO(b'graph g { "leaf1":"swp1" -- "spine1":"swp1"; }'))
assert len(put_topology_import.sync(client=client, body=cables).links.additional_keys) == 1
assert '"time","metricName"' in get_history_metric_by_agents_and_metrics_csv.sync("ALL", "ifinoctets", client=client)
assert get_history_capture_by_agents_pcapng.sync("ALL", client=client).payload.read(4) == b"\n\r\r\n"
