using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>docs/reference/events.md is made from the records that are written.</summary>
public sealed class EventsPageTests
{
    [Fact]
    public void EventsPage_SaysWhatIsWritten()
    {
        var summaries = CodeSummaries.Of(typeof(SessionEvent).Assembly);
        var page = new StringBuilder("""
            # Events

            This page lists the events that Cavra records during a run. It is generated from the code. To update it, run
            `CAVRA_WRITE_DOCS=1 ./cavra test EventsPage`.

            Get a run's events with `GET /api/v1/executions/{id}/events`, or stream them from the WebSocket `/ws/executions/{id}`.
            Events are numbered consecutively, starting at 1.

            Every event has the fields `event`, `event_id`, `session_id` (the run ID), `step_number` (or null), `timestamp`, `payload` and `meta`.
            Events that change the run's state also have `from`, `to` and `reason`. The `detail` field is a human-readable explanation.
            Later releases may add event types and fields, so ignore any that you do not recognize.


            """);
        var shared = EventTypesByName()
            .SelectMany(e => Fields(e.Type).Select(f => (Name: Name(f), Text: summaries.Of(f))))
            .Where(f => f.Text.Length > 0 && f.Name != "detail")
            .GroupBy(f => f)
            .Where(f => f.Count() > 1)
            .Select(f => f.Key)
            .Order()
            .ToList();
        page.Append("## Common payload fields\n\nThe following fields appear in the payloads of several event types:\n\n");
        foreach (var (name, text) in shared) page.Append($"- `{name}`: {text}\n");
        page.Append('\n');
        foreach (var (name, type) in EventTypesByName())
        {
            page.Append($"## {name}\n\n{summaries.Of(type)}\n\n");
            var fields = Fields(type).ToList();
            if (fields.Count == 0) continue;
            page.Append($"Payload fields: {string.Join(", ", fields.Select(f => $"`{Name(f)}`"))}.\n\n");
            foreach (var field in fields.Where(f => f.Name != "Detail" && summaries.Of(f).Length > 0 && !shared.Contains((Name(f), summaries.Of(f)))))
                page.Append($"- `{Name(field)}`: {summaries.Of(field)}\n");
            page.Append('\n');
        }

        GeneratedDocument
            .Difference(
                "docs/reference/events.md",
                page.ToString().ReplaceLineEndings("\n").Replace("\n\n\n", "\n\n", StringComparison.Ordinal).TrimEnd() + "\n"
            )
            .ShouldBeNull();
    }

    private static IEnumerable<(string Name, Type Type)> EventTypesByName() =>
        from type in typeof(SessionEvent).Assembly.GetTypes()
        where type.IsSubclassOf(typeof(SessionEvent)) && !type.IsAbstract
        let name = ((SessionEvent)RuntimeHelpers.GetUninitializedObject(type)).Type
        orderby name
        select (name, type);

    private static string Name(PropertyInfo field) =>
        field.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.SnakeCaseLower.ConvertName(field.Name);

    private static IEnumerable<PropertyInfo> Fields(Type type) =>
        type.GetProperties()
            .Where(p => p.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always })
            .Where(p => p.Name is not ("From" or "To" or "Type" or "StateReason"))
            .OrderBy(p => p.MetadataToken);
}
