using Cavra.Actors.Approvals;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>A command that was sent to a worker. If <paramref name="Reads"/> is true, the command was proven to be read-only.</summary>
internal sealed record SentCommand(StoredEvent Event, int Step, bool IsRollback, bool Reads, ImmutableArray<string> Approvals)
{
    /// <summary>
    /// Whether the command is a preview that needed no approval because its commit was signed. Such a command is not proven to be
    /// read-only.
    /// </summary>
    public bool IsSignedPreview { get; init; }
}

/// <summary>An approval vote.</summary>
/// <param name="Person">The voter, or the owner of the service account that voted.</param>
/// <param name="Right">A suffix shown after the voter's name if the vote was cast under special authority.</param>
internal sealed record CastVote(StoredEvent Event, string Approval, string By, string Person, bool Approved, string Right);

/// <summary>Summarizes a session's events for audit controls: who requested it, which commands ran and who approved them.</summary>
internal sealed class RunStory
{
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

    /// <summary>The requester, or the owner of the service account that made the request.</summary>
    public string Person { get; private set; } = "";

    public DateTimeOffset At { get; private set; }

    /// <summary>The facts recorded when the session started. Undefined for sessions from earlier releases.</summary>
    public JsonElement Facts { get; private set; }

    /// <summary>What triggered the session: <c>person</c>, <c>account</c>, <c>agent</c>, <c>schedule</c> or <c>hook</c>.</summary>
    public string Source { get; private set; } = "person";

    public StoredEvent? Created { get; private set; }

    public List<SentCommand> Commands { get; } = [];

    public List<CastVote> Votes { get; } = [];

    /// <summary>The break-glass grants used to start or approve the session, each with the event that records its use.</summary>
    public List<(string Id, StoredEvent Event)> BreakGlasses { get; } = [];

    /// <summary>Returns the IDs of the approvals that cover a command. A step's approvals also cover its rollback.</summary>
    public IEnumerable<string> Covering(SentCommand command) => !command.IsRollback || !command.Approvals.IsEmpty ? command.Approvals
        : Commands.Where(c => c.Step == command.Step && !c.IsRollback).SelectMany(c => c.Approvals);

    /// <summary>Returns whether the session's requester cast the vote, either directly or through a service account.</summary>
    public bool IsOwn(CastVote vote) => vote.Person == Person || vote.By == RequestedBy;

    /// <summary>Creates a finding about this session.</summary>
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

    /// <summary>Creates a proof that references an event.</summary>
    public static Proof Proof(StoredEvent stored, string what) =>
        new(stored.EventType, stored.EventId, Convert.ToHexStringLower(stored.Hash.AsSpan()), what);

    /// <summary>Creates a proof that references a vote's event.</summary>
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

    /// <summary>Returns a JSON property, or an undefined element if the property is missing.</summary>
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
