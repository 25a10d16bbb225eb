using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Replies;

/// <summary>Builds change record queries for the ServiceNow Table API and the Jira REST API, and parses their responses.</summary>
internal static class ChangeRecordQuery
{
    /// <summary>Returns the URL of a ticket's change record, or null if the ticket ID is not valid for that system.</summary>
    public static Uri? BuildUrl(NotificationProviderSettings settings, string ticket)
    {
        if (!TicketReplyFormatter.IsUrlSafeId(ticket)) return null;
        var fields = string.Join(',', settings.ChangeWindowFields);
        if (settings.Type == "jira") return settings.BuildChildUrl($"{ticket}?fields=status,resolution,{fields}");
        var query = $"sysparm_query=number%3D{ticket}&sysparm_fields=number,approval,state,active,on_hold,{fields}&sysparm_limit=1";
        return new Uri($"{settings.Url.GetLeftPart(UriPartial.Path)}?{query}");
    }

    /// <summary>Parses a ticket's change record from a response.</summary>
    public static ChangeRecordLookupResult ParseResponse(NotificationProviderSettings settings, string ticket, JsonElement response) =>
        settings.Type == "jira" ? new(ParseJiraIssue(settings, ticket, response), null) : ParseServiceNowChange(settings, ticket, response);

    private static ChangeRecord ParseJiraIssue(NotificationProviderSettings settings, string ticket, JsonElement response)
    {
        // Require the key to match, because Jira also resolves an issue's numeric ID and the former key of a moved issue.
        if (GetText(response, "key") is { } key && !key.Equals(ticket, StringComparison.OrdinalIgnoreCase))
            return CreateMismatchRecord(settings);
        var fields = response.GetProperty("fields");
        var isResolved = fields.TryGetProperty("resolution", out var resolution) && resolution.ValueKind == JsonValueKind.Object
            && !IsApprovedState(settings, GetText(resolution, "name"));
        return CreateRecord(settings, fields, fields.GetProperty("status").GetProperty("name").GetString(), isResolved ? "is resolved" : null);
    }

    private static ChangeRecordLookupResult ParseServiceNowChange(NotificationProviderSettings settings, string ticket, JsonElement response)
    {
        var results = response.GetProperty("result");
        if (results.GetArrayLength() == 0) return new(ChangeRecord.None, null);
        var fields = results[0];
        // ServiceNow ignores a query term that it cannot apply, and then returns any record.
        if (GetText(fields, "number") is not { } number)
            return new(null, $"the response from {settings.Name} has no `number` field. Grant the connector's account read access to it");
        return !number.Equals(ticket, StringComparison.OrdinalIgnoreCase)
            ? new(CreateMismatchRecord(settings), null)
            : new(CreateRecord(settings, fields, fields.GetProperty("approval").GetString(), FindBlockingState(fields)), null);
    }

    // `approval` only summarizes the votes. It stays "approved" when the change is cancelled, closed or put on hold.
    private static string? FindBlockingState(JsonElement fields) => GetText(fields, "state")?.ToLowerInvariant() switch
    {
        "4" or "canceled" or "cancelled" => "is cancelled",
        "3" or "closed" => "is closed",
        _ when GetText(fields, "active")?.ToLowerInvariant() is "false" or "0" => "is not active",
        _ when GetText(fields, "on_hold")?.ToLowerInvariant() is "true" or "1" => "is on hold",
        _ => null,
    };

    private static ChangeRecord CreateMismatchRecord(NotificationProviderSettings settings) =>
        ChangeRecord.None with { BlockingReason = $"was not found: {settings.Name} returned a record with a different number" };

    private static ChangeRecord CreateRecord(NotificationProviderSettings settings, JsonElement fields, string? state, string? obstacle) =>
        obstacle is null
            ? new(true, IsApprovedState(settings, state), ParseInstant(GetText(fields, settings.ChangeWindowFields[0])),
                ParseWindowEnd(GetText(fields, settings.ChangeWindowFields[1])))
            : new(true, false, null, null) { BlockingReason = obstacle };

    private static bool IsApprovedState(NotificationProviderSettings settings, string? state) =>
        settings.ApprovedStates.Contains(state ?? "", StringComparer.OrdinalIgnoreCase);

    private static string? GetText(JsonElement fields, string name) =>
        fields.TryGetProperty(name, out var value) && value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Object or JsonValueKind.Array)
            ? value.ToString()
            : null;

    // A date without a time includes that whole day.
    private static DateTimeOffset? ParseWindowEnd(string? text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day) && day < DateOnly.MaxValue
            ? new DateTimeOffset(day.AddDays(1), TimeOnly.MinValue, TimeSpan.Zero)
            : ParseInstant(text);

    // ServiceNow timestamps are in UTC but have no time zone suffix.
    private static DateTimeOffset? ParseInstant(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var instant) ? instant : null;
}
