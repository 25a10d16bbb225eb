using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Replies;

/// <summary>Builds change record queries for the ServiceNow Table API and the Jira REST API, and parses their responses.</summary>
internal static class ChangeQuery
{
    /// <summary>Returns the URL of a ticket's change record, or null if the ticket ID is not valid for that system.</summary>
    public static Uri? Of(ConnectorSettings connector, string ticket)
    {
        if (!ReplyText.IsId(ticket)) return null;
        var fields = string.Join(',', connector.Window);
        if (connector.Type == "jira") return connector.Below($"{ticket}?fields=status,resolution,{fields}");
        var query = $"sysparm_query=number%3D{ticket}&sysparm_fields=number,approval,state,active,on_hold,{fields}&sysparm_limit=1";
        return new Uri($"{connector.Url.GetLeftPart(UriPartial.Path)}?{query}");
    }

    /// <summary>Parses a ticket's change record from a response.</summary>
    public static ChangeAnswer Read(ConnectorSettings connector, string ticket, JsonElement answer) =>
        connector.Type == "jira" ? new(ReadIssue(connector, ticket, answer), null) : ReadChangeRequest(connector, ticket, answer);

    private static ChangeRecord ReadIssue(ConnectorSettings connector, string ticket, JsonElement answer)
    {
        // Require the key to match, because Jira also resolves an issue's numeric ID and the former key of a moved issue.
        if (GetText(answer, "key") is { } key && !key.Equals(ticket, StringComparison.OrdinalIgnoreCase)) return CreateMismatch(connector);
        var fields = answer.GetProperty("fields");
        var isResolved = fields.TryGetProperty("resolution", out var resolution) && resolution.ValueKind == JsonValueKind.Object
            && !IsApproved(connector, GetText(resolution, "name"));
        return CreateRecord(connector, fields, fields.GetProperty("status").GetProperty("name").GetString(), isResolved ? "is resolved" : null);
    }

    private static ChangeAnswer ReadChangeRequest(ConnectorSettings connector, string ticket, JsonElement answer)
    {
        var found = answer.GetProperty("result");
        if (found.GetArrayLength() == 0) return new(ChangeRecord.None, null);
        var fields = found[0];
        // ServiceNow ignores a query term that it cannot apply, and then returns any record.
        if (GetText(fields, "number") is not { } number)
            return new(null, $"the response from {connector.Name} has no `number` field. Grant the connector's account read access to it");
        return !number.Equals(ticket, StringComparison.OrdinalIgnoreCase)
            ? new(CreateMismatch(connector), null)
            : new(CreateRecord(connector, fields, fields.GetProperty("approval").GetString(), FindObstacle(fields)), null);
    }

    // `approval` only summarizes the votes. It stays "approved" when the change is cancelled, closed or put on hold.
    private static string? FindObstacle(JsonElement fields) => GetText(fields, "state")?.ToLowerInvariant() switch
    {
        "4" or "canceled" or "cancelled" => "is cancelled",
        "3" or "closed" => "is closed",
        _ when GetText(fields, "active")?.ToLowerInvariant() is "false" or "0" => "is not active",
        _ when GetText(fields, "on_hold")?.ToLowerInvariant() is "true" or "1" => "is on hold",
        _ => null,
    };

    private static ChangeRecord CreateMismatch(ConnectorSettings connector) =>
        ChangeRecord.None with { Obstacle = $"was not found: {connector.Name} returned a record with a different number" };

    private static ChangeRecord CreateRecord(ConnectorSettings connector, JsonElement fields, string? state, string? obstacle) => obstacle is null
        ? new(true, IsApproved(connector, state), ParseInstant(GetText(fields, connector.Window[0])), ParseEnd(GetText(fields, connector.Window[1])))
        : new(true, false, null, null) { Obstacle = obstacle };

    private static bool IsApproved(ConnectorSettings connector, string? state) =>
        connector.Approved.Contains(state ?? "", StringComparer.OrdinalIgnoreCase);

    private static string? GetText(JsonElement fields, string name) =>
        fields.TryGetProperty(name, out var value) && value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Object or JsonValueKind.Array)
            ? value.ToString()
            : null;

    // A date without a time includes that whole day.
    private static DateTimeOffset? ParseEnd(string? text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day) && day < DateOnly.MaxValue
            ? new DateTimeOffset(day.AddDays(1), TimeOnly.MinValue, TimeSpan.Zero)
            : ParseInstant(text);

    // ServiceNow timestamps are in UTC but have no time zone suffix.
    private static DateTimeOffset? ParseInstant(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;
}
