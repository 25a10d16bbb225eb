using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Wire;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>
/// Histories written by released versions are kept in the repository and never rewritten. The current code must fold each one to the view
/// recorded with it. To add a release, set <c>CAVRA_RECORD_HISTORIES</c> to its version and run the test. Never delete a history.
/// </summary>
public class RecordedHistoryTests
{
    private static readonly string HistoryFolder = Path.Combine(GeneratedDocument.Root, "tests", "Domain.Tests", "Sessions", "Histories");

    private static readonly JsonSerializerOptions IndentedJson = new() { WriteIndented = true };

    private static IEnumerable<(string Name, Func<SessionScenario> Play)> ScenariosToRecord =>
    [
        ("completed", () => new SessionScenario(Steps(3).WithGatesAt(2)).AssignWorker().SucceedStep().CastVote(true).SucceedStep().SucceedStep()),
        ("rolled-back", () => new SessionScenario(Steps(2, s => WithRollback(s) with { MaxRetries = 1 })).AssignWorker().SucceedStep().FailStep()
            .WaitForRetry().FailStep()
            .FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Succeeded, 0)),
        ("lost-and-retried", () => LoseWorkerAndRetry(new SessionScenario(Steps(2)).AssignWorker()).AssignWorker(WorkerB).SucceedStep().SucceedStep()),
    ];

    [Fact]
    public void A10_BuildView_HistoriesOfReleasedVersions_MatchesRecordedViews()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_HISTORIES") is { Length: > 0 } version) RecordHistories(version);
        var files = Directory.GetFiles(HistoryFolder, "*.json");
        files.ShouldNotBeEmpty();
        foreach (var file in files)
        {
            var recorded = JsonDocument.Parse(File.ReadAllText(file)).RootElement;
            var plan = recorded.GetProperty("plan").Deserialize<SessionPlan>(WireJson.Options)!;
            var events = recorded.GetProperty("events").EnumerateArray().Select(ParseStoredEvent).ToImmutableArray();

            EventChain.FindFirstBreak(Demo, TestSessionId, events).ShouldBeNull(file);
            var view = SessionHistoryFold.BuildView(new(Demo, plan, null!, events));
            var recordedView = JsonDocument.Parse(recorded.GetProperty("view").GetString()!).RootElement;
            AssertContainsRecordedJson(JsonSerializer.SerializeToElement(view, WireJson.Options), recordedView, Path.GetFileName(file));
        }
    }

    /// <summary>Asserts that every recorded JSON value is unchanged. Later releases may only add properties.</summary>
    private static void AssertContainsRecordedJson(JsonElement actual, JsonElement expected, string path)
    {
        actual.ValueKind.ShouldBe(expected.ValueKind, path);
        if (expected.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in expected.EnumerateObject())
                AssertContainsRecordedJson(actual.TryGetProperty(member.Name, out var value) ? value : default, member.Value, $"{path}/{member.Name}");
        }
        else if (expected.ValueKind == JsonValueKind.Array)
        {
            actual.GetArrayLength().ShouldBe(expected.GetArrayLength(), path);
            foreach (var (index, item) in expected.EnumerateArray().Index()) AssertContainsRecordedJson(actual[index], item, $"{path}/{index}");
        }
        else
        {
            actual.GetRawText().ShouldBe(expected.GetRawText(), path);
        }
    }

    private static StoredEvent ParseStoredEvent(JsonElement row) => new()
    {
        SessionId = TestSessionId,
        EventId = row.GetProperty("event_id").GetInt64(),
        EventType = row.GetProperty("event_type").GetString()!,
        StepNumber = row.GetProperty("step_number").ValueKind == JsonValueKind.Null ? null : row.GetProperty("step_number").GetInt32(),
        Payload = row.GetProperty("payload").GetString()!,
        Actor = row.GetProperty("actor").GetString()!,
        WorkerId = row.GetProperty("worker_id").GetString(),
        CreatedAt = row.GetProperty("created_at").GetDateTimeOffset(),
        Hash = [.. Convert.FromHexString(row.GetProperty("hash").GetString()!)],
    };

    private static void RecordHistories(string version)
    {
        Directory.CreateDirectory(HistoryFolder);
        foreach (var (name, createScenario) in ScenariosToRecord)
        {
            var scenario = createScenario();
            var rows = scenario.StoredEvents.Select(e => new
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
            var view = JsonSerializer.Serialize(SessionViewBuilder.BuildSessionView(scenario.Current), WireJson.Options);
            var document = new { plan = JsonSerializer.SerializeToElement(scenario.Current.Plan, WireJson.Options), events = rows, view };
            File.WriteAllText(Path.Combine(HistoryFolder, $"{version}-{name}.json"), JsonSerializer.Serialize(document, IndentedJson) + "\n");
        }
    }

    private static SessionScenario LoseWorkerAndRetry(SessionScenario scenario)
    {
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "confirmed") { Actor = Operator });
        return scenario;
    }
}
