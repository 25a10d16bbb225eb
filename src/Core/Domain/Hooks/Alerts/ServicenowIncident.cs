using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>
/// Parses a ServiceNow incident record that uses the table's field names. The record can be the whole body or nested under <c>result</c> or
/// <c>record</c>. Reference fields can be objects with a <c>display_value</c>.
/// </summary>
internal static class ServicenowIncident
{
    internal static ReadAlerts Read(JsonElement body)
    {
        var record = body.At("result") ?? body.At("record") ?? body;
        if ((Field(record, "sys_id") ?? Field(record, "number")) is not { } id)
            return ReadAlerts.Wrong("sys_id: is missing; the body must be a ServiceNow incident record");
        // ServiceNow state codes: 6 is resolved, 7 is closed and 8 is cancelled.
        var status = Field(record, "state", isCode: true) is "6" or "7" or "8" ? AlertStatus.Resolved : AlertStatus.Firing;
        var labels = JsonFields.Labels(
            ("number", Field(record, "number")), ("priority", Field(record, "priority")), ("category", Field(record, "category")),
            ("assignment_group", Field(record, "assignment_group")), ("cmdb_ci", Field(record, "cmdb_ci")));
        var start = Field(record, "opened_at") ?? Field(record, "sys_created_on");
        var texts = new AlertTexts(Field(record, "short_description"), Field(record, "priority"), null, labels);
        return new([Alert.Of(record, status, id, start, texts) with { At = record.Time("sys_updated_on") }]);
    }

    private static string? Field(JsonElement record, string name, bool isCode = false) =>
        record.Text(name) ?? (isCode ? record.Text(name, "value") : record.Text(name, "display_value") ?? record.Text(name, "value"));
}
