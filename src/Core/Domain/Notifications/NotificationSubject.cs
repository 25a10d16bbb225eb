using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Notifications;

/// <summary>The environment and runbook that a notification is about. Either is null if the event has none.</summary>
public sealed record NotificationSubject(TargetEnvironment? Environment, string? RunbookId)
{
    private const string SourcesField = "source_runbooks";

    /// <summary>The IDs of the runbooks that the run includes or undoes, or a default array.</summary>
    public ImmutableArray<string> SourceRunbooks { get; init; }

    public static NotificationSubject FromPayload(string payloadJson)
    {
        using var payload = JsonDocument.Parse(payloadJson);
        string? ReadText(string name) =>
            payload.RootElement.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        var hasSources = payload.RootElement.TryGetProperty(SourcesField, out var sources);
        return new(
            WireNames<TargetEnvironment>.TryParse(ReadText("environment") ?? "", out var environment) ? environment : null, ReadText("runbook_id"))
        {
            SourceRunbooks = hasSources ? [.. sources.EnumerateArray().Select(id => id.GetString()!)] : default,
        };
    }

    /// <summary>Returns a subject for each runbook. A filter matches if any one of them meets all of its conditions.</summary>
    public IEnumerable<NotificationSubject> SplitByRunbook()
    {
        yield return new(Environment, RunbookId);
        foreach (var id in SourceRunbooks.IsDefault ? [] : SourceRunbooks) yield return new(Environment, id);
    }

    internal static void WriteSourceRunbooks(Utf8JsonWriter json, ImmutableArray<string> ids)
    {
        if (ids.IsDefaultOrEmpty) return;
        json.WriteStartArray(SourcesField);
        foreach (var id in ids) json.WriteStringValue(id);
        json.WriteEndArray();
    }
}
