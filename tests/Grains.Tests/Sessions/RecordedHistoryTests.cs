using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Wire;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Histories written by released versions are kept in the repository and never rewritten. The current code must fold each one to the view
/// recorded with it. To add a release, set <c>CAVRA_RECORD_HISTORIES</c> to its version and run the test. Never delete a history.
/// </summary>
public class RecordedHistoryTests
{
    private static readonly string Folder = Path.Combine(GeneratedDocument.Root, "tests", "Grains.Tests", "Sessions", "Histories");

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    private static IEnumerable<(string Name, Func<SessionPlay> Play)> Worth =>
    [
        ("completed", () => new SessionPlay(Steps(3).GatedAt(2)).Ready().Succeed().Vote(true).Succeed().Succeed()),
        ("rolled-back", () => new SessionPlay(Steps(2, s => WithRollback(s) with { MaxRetries = 1 })).Ready().Succeed().Fail().WaitForRetry().Fail()
            .End(StepOutcome.Succeeded, 0).End(StepOutcome.Succeeded, 0)),
        ("lost-and-retried", () => Lost(new SessionPlay(Steps(2)).Ready()).Ready(WorkerB).Succeed().Succeed()),
    ];

    [Fact]
    public void A10_RecordedHistories_FoldToTheirRecordedViews()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_HISTORIES") is { Length: > 0 } version) Record(version);
        var files = Directory.GetFiles(Folder, "*.json");
        files.ShouldNotBeEmpty();
        foreach (var file in files)
        {
            var recorded = JsonDocument.Parse(File.ReadAllText(file)).RootElement;
            var plan = recorded.GetProperty("plan").Deserialize<SessionPlan>(WireJson.Options)!;
            var events = recorded.GetProperty("events").EnumerateArray().Select(Event).ToImmutableArray();

            EventChain.FindFirstBreak(Demo, Number, events).ShouldBeNull(file);
            var view = SessionHistoryFold.BuildView(new(Demo, plan, null!, events));
            var before = JsonDocument.Parse(recorded.GetProperty("view").GetString()!).RootElement;
            ShouldStillSay(JsonSerializer.SerializeToElement(view, WireJson.Options), before, Path.GetFileName(file));
        }
    }

    /// <summary>Asserts that every recorded JSON value is unchanged. Later releases may only add properties.</summary>
    private static void ShouldStillSay(JsonElement now, JsonElement before, string at)
    {
        now.ValueKind.ShouldBe(before.ValueKind, at);
        if (before.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in before.EnumerateObject())
                ShouldStillSay(now.TryGetProperty(member.Name, out var value) ? value : default, member.Value, $"{at}/{member.Name}");
        }
        else if (before.ValueKind == JsonValueKind.Array)
        {
            now.GetArrayLength().ShouldBe(before.GetArrayLength(), at);
            foreach (var (index, item) in before.EnumerateArray().Index()) ShouldStillSay(now[index], item, $"{at}/{index}");
        }
        else
        {
            now.GetRawText().ShouldBe(before.GetRawText(), at);
        }
    }

    private static StoredEvent Event(JsonElement row) => new()
    {
        SessionId = Number,
        EventId = row.GetProperty("event_id").GetInt64(),
        EventType = row.GetProperty("event_type").GetString()!,
        StepNumber = row.GetProperty("step_number").ValueKind == JsonValueKind.Null ? null : row.GetProperty("step_number").GetInt32(),
        Payload = row.GetProperty("payload").GetString()!,
        Actor = row.GetProperty("actor").GetString()!,
        WorkerId = row.GetProperty("worker_id").GetString(),
        CreatedAt = row.GetProperty("created_at").GetDateTimeOffset(),
        Hash = [.. Convert.FromHexString(row.GetProperty("hash").GetString()!)],
    };

    private static void Record(string version)
    {
        Directory.CreateDirectory(Folder);
        foreach (var (name, make) in Worth)
        {
            var play = make();
            var rows = play.Stored.Select(e => new
            {
                event_id = e.EventId,
                event_type = e.EventType,
                step_number = e.StepNumber,
                payload = e.Payload,
                actor = e.Actor,
                worker_id = e.WorkerId,
                created_at = e.CreatedAt,
                hash = Convert.ToHexStringLower(e.Hash.AsSpan()),
            });
            var view = JsonSerializer.Serialize(SessionViewBuilder.BuildSessionView(play.It), WireJson.Options);
            var document = new { plan = JsonSerializer.SerializeToElement(play.It.Plan, WireJson.Options), events = rows, view };
            File.WriteAllText(Path.Combine(Folder, $"{version}-{name}.json"), JsonSerializer.Serialize(document, Indented) + "\n");
        }
    }

    private static SessionPlay Lost(SessionPlay play)
    {
        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));
        play.Ask(new GiveDirective(DirectiveKind.Retry, "confirmed") { Actor = Operator });
        return play;
    }
}
