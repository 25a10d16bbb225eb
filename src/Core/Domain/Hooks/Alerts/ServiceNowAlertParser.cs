using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>
/// Parses a ServiceNow incident record that uses the table's field names. The record can be the whole body or nested under <c>result</c> or
/// <c>record</c>. Reference fields can be objects with a <c>display_value</c>.
/// </summary>
internal static class ServiceNowAlertParser
{
    internal static AlertParseResult Parse(JsonElement body)
    {
        var record = body.FindProperty("result") ?? body.FindProperty("record") ?? body;
        if ((ReadField(record, "sys_id") ?? ReadField(record, "number")) is not { } id)
            return AlertParseResult.FromError("sys_id: is missing; the body must be a ServiceNow incident record");
        // ServiceNow state codes: 6 is resolved, 7 is closed and 8 is cancelled.
        var status = ReadField(record, "state", isCode: true) is "6" or "7" or "8" ? AlertStatus.Resolved : AlertStatus.Firing;
        var labels = AlertJsonExtensions.CreateLabels(
            ("number", ReadField(record, "number")), ("priority", ReadField(record, "priority")), ("category", ReadField(record, "category")),
            ("assignment_group", ReadField(record, "assignment_group")), ("cmdb_ci", ReadField(record, "cmdb_ci")));
        var start = ReadField(record, "opened_at") ?? ReadField(record, "sys_created_on");
        var details = new AlertDetails(ReadField(record, "short_description"), ReadField(record, "priority"), null, labels);
        return new([Alert.FromPayload(record, status, id, start, details) with { OccurredAt = record.FindTimestamp("sys_updated_on") }]);
    }

    private static string? ReadField(JsonElement record, string name, bool isCode = false) =>
        record.FindText(name) ?? (isCode ? record.FindText(name, "value") : record.FindText(name, "display_value") ?? record.FindText(name, "value"));
}
