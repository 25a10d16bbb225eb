using Cavra.Actors.Approvals;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>A command that went to a worker. One that <paramref name="Reads"/> was proven to change nothing.</summary>
internal sealed record SentCommand(StoredEvent Event, int Step, bool IsRollback, bool Reads, ImmutableArray<string> Approvals)
{
    /// <summary>Whether it is a preview that needed no approval because its commit was signed. It is not proven to be read-only.</summary>
    public bool IsSignedPreview { get; init; }
}

/// <summary>
/// A vote. <paramref name="Person"/> is who stands behind a program's vote, <paramref name="Right"/> what to say behind the name when the vote was no
/// usual one.
/// </summary>
internal sealed record CastVote(StoredEvent Event, string Approval, string By, string Person, bool Approved, string Right);

/// <summary>What the events of a run say of who asked for it, what was carried out and who agreed.</summary>
internal sealed class RunStory
{
    /// <summary>Reads the events.</summary>
    public RunStory(RunRecord run)
    {
        Record = run;
        foreach (var stored in run.Events)
        {
            using var payload = JsonDocument.Parse(stored.Payload);
            Take(stored, payload.RootElement);
        }
    }

    public RunRecord Record { get; }

    public long SessionId => Record.Manifest.SessionId;

    public string TicketId { get; private set; } = "";

    public string RunbookId { get; private set; } = "";

    public string Environment { get; private set; } = "";

    public string RequestedBy { get; private set; } = "";

    /// <summary>The person behind the request.</summary>
    public string Person { get; private set; } = "";

    public DateTimeOffset At { get; private set; }

    /// <summary>The facts of the start; undefined in runs of earlier releases.</summary>
    public JsonElement Facts { get; private set; }

    /// <summary>What asked: person, account, agent, schedule or hook.</summary>
    public string Source { get; private set; } = "person";

    public StoredEvent? Created { get; private set; }

    public List<SentCommand> Commands { get; } = [];

    public List<CastVote> Votes { get; } = [];

    /// <summary>The break-glasses by which it was started or decided, with the events that say so.</summary>
    public List<(string Id, StoredEvent Event)> BreakGlasses { get; } = [];

    /// <summary>The approvals that cover a command: those of the step cover its way back.</summary>
    public IEnumerable<string> Covering(SentCommand command) => !command.IsRollback || !command.Approvals.IsEmpty ? command.Approvals
        : Commands.Where(c => c.Step == command.Step && !c.IsRollback).SelectMany(c => c.Approvals);

    /// <summary>Whether the person who asked for the run cast a vote, himself or through a program.</summary>
    public bool IsOwn(CastVote vote) => vote.Person == Person || vote.By == RequestedBy;

    /// <summary>An answer about this run.</summary>
    public ControlAnswer Answer(ControlResult result, string why, params IEnumerable<Proof> proofs) => new()
    {
        Result = result,
        Why = why,
        SessionId = SessionId,
        TicketId = TicketId,
        RunbookId = RunbookId,
        RequestedBy = RequestedBy,
        At = At,
        Proofs = [.. proofs.DistinctBy(p => p.EventId)],
    };

    /// <summary>An event as proof.</summary>
    public static Proof Proof(StoredEvent stored, string what) =>
        new(stored.EventType, stored.EventId, Convert.ToHexStringLower(stored.Hash.AsSpan()), what);

    /// <summary>A vote as proof.</summary>
    public static Proof Proof(CastVote vote) => Proof(vote.Event, $"{vote.By} {(vote.Approved ? "agreed" : "refused")}{vote.Right}");

    private void Take(StoredEvent stored, JsonElement payload)
    {
        if (Text(payload, "break_glass") is { Length: > 0 } glass) BreakGlasses.Add((glass, stored));
        switch (stored.EventType)
        {
            case EventTypes.SessionCreated:
                Begin(stored, payload);
                break;
            case EventTypes.PolicyDecided when Text(payload, "assignment_id").Length > 0:
                var rules = Items(payload, "rules").Select(r => Text(r, "id")).ToList();
                var isRollback = IsTrue(payload, "is_rollback");
                Commands.Add(new(stored, stored.StepNumber ?? 0, isRollback, rules.Contains(RuleHit.Reads), Texts(payload, "approvals"))
                {
                    IsSignedPreview = rules.Contains(RuleHit.ReviewedPreview),
                });
                break;
            case EventTypes.ApprovalVote:
                var by = Text(payload, "by");
                var owner = Text(payload, "owner");
                Votes.Add(new(stored, Text(payload, "approval_id"), by, owner.Length > 0 ? owner : by, IsTrue(payload, "approved"),
                    VoteRight.Of(Text(payload, "quorum"), Text(payload, "break_glass"), Texts(payload, "held"))));
                break;
        }
    }

    private void Begin(StoredEvent stored, JsonElement payload)
    {
        (Created, At) = (stored, stored.CreatedAt);
        (TicketId, RunbookId, Environment) = (Text(payload, "ticket_id"), Text(payload, "runbook_id"), Text(payload, "environment"));
        RequestedBy = Text(payload, "requested_by");
        Person = Text(payload, "requested_by_owner") is { Length: > 0 } owner ? owner : RequestedBy;
        if (Text(Member(payload, "origin"), "source") is { Length: > 0 } source) Source = source;
        if (Member(payload, "facts") is { ValueKind: JsonValueKind.Object } facts) Facts = facts.Clone();
    }

    /// <summary>A member; undefined when it is absent.</summary>
    internal static JsonElement Member(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var value) ? value : default;

    internal static string Text(JsonElement of, string name) =>
        Member(of, name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : "";

    internal static IEnumerable<JsonElement> Items(JsonElement of, string name) =>
        Member(of, name) is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray() : [];

    internal static ImmutableArray<string> Texts(JsonElement of, string name) =>
        [.. Items(of, name).Where(v => v.ValueKind == JsonValueKind.String).Select(v => v.GetString()!)];

    private static bool IsTrue(JsonElement of, string name) => Member(of, name).ValueKind == JsonValueKind.True;
}
