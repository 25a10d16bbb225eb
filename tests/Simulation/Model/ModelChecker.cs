using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Checks a simulation's history against the reference model: each commit's events and their causes, each reply, each stored approval task,
/// and the final reads. A reply is valid if any session state between the request and the reply requires it. A session is no longer checked
/// after its first violation.
/// </summary>
internal sealed class ModelChecker(ModelFleet fleet, Func<bool> isSplit, Action<string> objects)
{
    private readonly SortedDictionary<long, List<ModelSession>> _sessions = [];
    private readonly Dictionary<long, (PlanFacts Plan, string Ticket)> _plans = [];
    private readonly Dictionary<string, List<ModelTask>> _tasks = new(StringComparer.Ordinal);
    private readonly HashSet<ModelReport> _reports = [];
    private readonly List<Asked> _asked = [];
    private readonly HashSet<long> _given = [];

    /// <summary>A command that was sent to a session, and its progress.</summary>
    internal sealed class Asked(ModelCommand command, int seen)
    {
        public ModelCommand Command { get; } = command;

        /// <summary>The number of states that the session had when the command was sent.</summary>
        public int Seen { get; } = seen;

        public Dictionary<string, int> TasksSeen { get; } = new(StringComparer.Ordinal);

        /// <summary>Whether the command caused a commit.</summary>
        public bool Done { get; set; }

        public bool Answered { get; set; }
    }

    public Asked Asks(ModelCommand command, PlanFacts? plan = null)
    {
        if (plan is not null)
            _plans[command.Session] = (plan, command.Ticket!);
        var asked = new Asked(command, States(command.Session).Count);
        foreach (var (id, versions) in _tasks)
            if (versions[0].Session == command.Session)
                asked.TasksSeen[id] = versions.Count;
        _asked.Add(asked);
        return asked;
    }

    /// <summary>Checks the reply to a request.</summary>
    /// <param name="code">The refusal code, or null for success.</param>
    public void Answer(Asked asked, string? code, bool replayed, DateTimeOffset now) =>
        Check(asked.Command.Session, $"answer to {asked.Command.Actor}'s {asked.Command.Kind}", () =>
        {
            asked.Answered = true;
            if (code == "unavailable")
                return;
            if (asked.Command.Kind == "create")
            {
                AnswerToCreate(asked, code, replayed);
                return;
            }

            // With two identical requests, such as a double click, either one may have caused the commit.
            if (asked.Done != code is null && Twin(asked) is { } twin)
                (asked.Done, twin.Done) = (twin.Done, asked.Done);
            Unless(code is null || !asked.Done, $"done, and refused with {code}");
            var allowed = Allowed(asked, now);
            if (code is null)
                Unless(asked.Done || allowed.Contains(Answers.Already), $"answered as done, and nothing was; due was {string.Join(" or ", allowed)}");
            else
                Unless(allowed.Contains(code), $"refused with {code}; due was {string.Join(" or ", allowed)}");
        });

    /// <summary>Records a report that a worker has sent.</summary>
    public void Reports(ModelReport report) => _reports.Add(report);

    /// <summary>Applies the events of one commit to the model and checks that each event has a cause.</summary>
    public void Commits(long session, IReadOnlyList<ModelEvent> events) =>
        Check(session, $"commit of {string.Join(", ", events.Select(e => e.Type))}", () =>
        {
            var versions = States(session);
            var before = versions.Count == 0 ? null : versions[^1];
            var state = before;
            foreach (var e in events)
            {
                var next = state is null ? SessionRules.Begin(session, PlanOf(session, e), e) : SessionRules.Take(state, e);
                Caused(state, next, e);
                state = next;
            }

            versions.Add(SessionRules.Rests(state!, events[^1].At));
        });

    /// <summary>Checks a newly stored version of an approval task.</summary>
    public void Stores(ModelTask task) => Check(task.Session, $"task {task.Id} stored as {task.State}", () =>
        {
            if (!_tasks.TryGetValue(task.Id, out var versions))
                _tasks[task.Id] = versions = [];
            var before = versions.Count == 0 ? null : versions[^1];
            versions.Add(task);
            TaskRules.Follows(before, task);
            var gate = States(task.Session).SelectMany(s => s.Gates).LastOrDefault(g => g.Id == task.Id)
                ?? throw new Objection("nobody asked for it");
            UnlessSame(task.Digest, gate.Digest, "its digest");
            UnlessSame(task.Quorum, gate.Quorum, "its quorum");
            UnlessSameList(task.Steps, gate.Steps, "its steps");
            UnlessSame(task.ExpiresAt, gate.ExpiresAt, "its end");
            if (before is null || task.Votes.Length == before.Votes.Length)
                return;
            var vote = task.Votes[^1];
            var cast = Cause("vote", vote.By, task.Session, c =>
                c.Approved == vote.Approved && (c.ApprovalId is null || c.ApprovalId == task.Id) && task.Steps.Contains(c.Step ?? 0)
            );
            Unless(cast is not null, $"{vote.By} did not vote so");
            Unless(vote.Held.All(role => cast!.Command.Held.Contains(role)), $"{vote.By} voted without holding {string.Join(' ', vote.Held)}");
        });

    /// <summary>Checks that the session read at the end of the simulation matches the model.</summary>
    public void Reads(ReadSession read) => Check(read.Id, "read", () =>
        {
            var s = States(read.Id)[^1];
            UnlessSame(read.State, s.State, "state");
            UnlessSame(read.Reason, s.Reason, "reason");
            UnlessSame(read.LastEventSeq, s.LastId, "last_event_seq");
            UnlessSame(read.AssignmentRetryCount, s.Retries, "assignment_retry_count");
            if (s.Placement.HasWorker)
                UnlessSame(read.WorkerId, s.Placement.Worker, "worker_id");
            UnlessSameList(
                read.Steps.Select(t => t with { Attempt = t.Attempt == 0 ? 1 : t.Attempt }),
                s.Steps.Select(t => new ReadStep(t.Number, t.State, t.Reason, t.Outcome, t.Attempt, t.ExitCode)),
                "steps"
            );
            UnlessSameList(
                read.Approvals,
                s.Gates.Where(g => !g.Automatic).Select(g => new ReadApproval(g.Id, g.State, g.Reason, g.Quorum, VotesOf(g.Votes))),
                "approvals"
            );
        });

    /// <summary>Formats votes as a string for comparison.</summary>
    public static string VotesOf(IEnumerable<ModelVote> votes) => string.Join(',', votes.Select(v => $"{v.By}{(v.Approved ? "+" : "-")}"));

    private Asked? Twin(Asked asked) => _asked.Find(a => !a.Answered && a.Done != asked.Done && a.Command.Signature == asked.Command.Signature);

    private List<ModelSession> States(long session)
    {
        if (!_sessions.TryGetValue(session, out var versions))
            _sessions[session] = versions = [];
        return versions;
    }

    private PlanFacts PlanOf(long session, ModelEvent e)
    {
        var created = Cause("create", e.Actor, session, _ => true) ?? throw new Objection($"{e.Actor} did not ask for it");
        created.Done = true;
        var (plan, ticket) = _plans[session];
        UnlessSame(e.Text("ticket_id"), ticket, "ticket_id");
        var live = _sessions.Values.FirstOrDefault(v =>
            v.Count > 0 && v[^1] is { Ended: false } s && s.Id != session && _plans[s.Id].Ticket == ticket
        );
        Unless(live is null, $"{ticket} has session {live?[^1].Id} already");
        return plan;
    }

    private void AnswerToCreate(Asked asked, string? code, bool replayed)
    {
        var ticket = asked.Command.Ticket;
        var others = _sessions.Values.Where(v => v.Count > 0 && _plans[v[0].Id].Ticket == ticket).ToArray();
        switch (code)
        {
            case null when replayed:
                Unless(
                    _asked.Any(a => a.Done && a.Command.Kind == "create" && a.Command.Key == asked.Command.Key),
                    "replayed, and nothing was created under the key"
                );
                break;
            case null:
                Unless(asked.Done, "created, and nothing was");
                break;
            case "ticket_busy":
                Unless(others.Any(v => v[0].Id != asked.Command.Session && v.Any(s => !s.Ended)), "busy, and the ticket had no live session");
                Unless(!asked.Done, "done, and refused");
                break;
            default:
                throw new Objection($"refused with {code}");
        }
    }

    private HashSet<string> Allowed(Asked asked, DateTimeOffset now)
    {
        var states = States(asked.Command.Session);
        var allowed = new HashSet<string>(StringComparer.Ordinal);
        if (states.Count == 0)
            allowed.Add("not_found");
        foreach (var state in states.Skip(Math.Max(0, asked.Seen - 1)))
        {
            var answer = Answers.To(state, asked.Command);
            if (answer == Answers.AskTask)
                allowed.UnionWith(OfTask(asked, state.Open!.Id, now));
            else
                allowed.Add(answer);
        }

        return allowed;
    }

    /// <summary>Returns the allowed replies to a vote. The task may not be stored yet, and it may expire before the reply is sent.</summary>
    private IEnumerable<string> OfTask(Asked asked, string id, DateTimeOffset now)
    {
        if (!_tasks.TryGetValue(id, out var versions))
            return [Answers.Accepted];
        var seen = versions.Skip(Math.Max(0, asked.TasksSeen.GetValueOrDefault(id) - 1));
        return seen.SelectMany(t => new[] { Answers.ToVote(t, asked.Command, DateTimeOffset.MinValue), Answers.ToVote(t, asked.Command, now) });
    }

    /// <summary>
    /// Finds a matching request that has no reply and has not caused a commit, and marks it as the cause. Returns null if there is none.
    /// </summary>
    private Asked? Cause(string kind, string actor, long session, Func<ModelCommand, bool> fits)
    {
        var cause = _asked.Find(a =>
            a is { Done: false, Answered: false }
            && a.Command.Kind == kind
            && a.Command.Actor == actor
            && a.Command.Session == session
            && fits(a.Command)
        );
        if (cause is not null)
            cause.Done = true;
        return cause;
    }

    /// <summary>Checks that a command, approval task or worker report accounts for the event.</summary>
    private void Caused(ModelSession? before, ModelSession after, ModelEvent e)
    {
        if (before is null)
            return;
        switch (e.Type)
        {
            case "session.cancelled":
                if (before.Owes.Kind != "cancel" || before.State != "paused")
                    Asks(e, "cancel", c => c.Words == e.Text("detail"));
                break;
            case "session.directive":
                var kind = e.Text("directive")!;
                var words = e.Text("reason");
                if (kind == "pause")
                    Asks(e, "pause", c => c.Words == words);
                else if (kind == "answer")
                    Asks(e, "answer", c => words!.EndsWith(": " + c.Words, StringComparison.Ordinal) && Answers.To(before, c) == Answers.Accepted);
                else if (
                    kind != "rollback"
                    || Cause("rollback", e.Actor, before.Id, c => c.Words == words && c.Step == e.Number("rollback_step")) is null
                )
                    Asks(e, "directive", c => c.Directive == kind && c.Words == words);
                break;
            case "session.paused" when e.Text("reason") is null && before.Owes.Kind is "nothing" or "leave":
                if (before.Rollback is null)
                    Asks(e, "pause", c => c.Words == e.Text("detail"));
                break;
            case "approval.vote":
                Unless(
                    _tasks.TryGetValue(e.Text("approval_id")!, out var voted)
                        && voted[^1].Votes.Any(v => v.By == e.Actor && v.Approved == e.Flag("approved")),
                    "a vote that no task has"
                );
                break;
            case "approval.resolved" when !e.Flag("automatic"):
                Unless(
                    _tasks.TryGetValue(e.Text("approval_id")!, out var task) && task[^1].State == (e.Flag("approved") ? "approved" : "rejected"),
                    "resolved as no task is"
                );
                break;
            case "approval.expired" when e.Text("reason") == "sla":
                Unless(
                    _tasks.TryGetValue(e.Text("approval_id")!, out var breached) && breached[^1] is { State: "expired", Reason: "sla" },
                    "expired as no task is"
                );
                break;
            case "session.assigned":
                // During a split brain, two servers assign worker slots independently.
                if (isSplit())
                    break;
                var worker = after.Placement.Worker!;
                fleet.Assigned(
                    worker,
                    1
                        + _sessions.Values.Count(v =>
                            v.Count > 0 && v[^1].Id != after.Id && v[^1].Placement.Worker == worker && v[^1].Placement.HasWorker
                        ),
                    e.At
                );
                break;
            default:
                Told(before, after, e);
                break;
        }
    }

    private void Asks(ModelEvent e, string kind, Func<ModelCommand, bool> fits) =>
        Unless(Cause(kind, e.Actor, _checking, fits) is not null, $"{e.Actor} did not ask for {e.Type}");

    /// <summary>Checks events that only a report from the session's assigned worker can cause.</summary>
    private void Told(ModelSession before, ModelSession after, ModelEvent e)
    {
        if (before.Placement.Kind == "offered" && after.Placement.Kind == "held")
            Says(before.Placement.Worker!, "preflight", before.Placement.Assignment!, "yes");
        switch (e.Type)
        {
            case "session.assignment_failed" when e.Text("reason") == "refused":
                Says(before.Placement.Worker!, "ack", before.Placement.Assignment!, "no");
                break;
            case "session.assignment_failed" when e.Text("reason") == "assignment_error":
                Unless(
                    Said(before.Placement.Worker!, "preflight", before.Placement.Assignment!, "no")
                        || e.At >= before.Placement.AckBy - SessionRules.AckTimeout + SessionRules.PreflightTimeout,
                    "a pre-flight that failed, and no worker said so"
                );
                break;
            case "execution.step.output":
                Says(before.Placement.Worker!, "output", before.Run!.Key, $"{e.Number("stream_seq")} {e.Text("data")}");
                break;
            case "execution.step.failed" or "execution.rollback.completed" when SessionRules.IsOpen(e):
                Says(before.Placement.Worker!, "result", before.Run!.Key, "open");
                break;
            // Manual steps have no worker report.
            case "execution.step.completed" when before.Run is not null:
            case "execution.step.failed" or "execution.rollback.completed" when before.Run is not null && e.Text("outcome") != "unknown":
                Says(before.Placement.Worker!, "result", before.Run!.Key, Verdict(e));
                break;
            case "worker.lost" when e.Text("reason") == "restarted":
                Says(before.Placement.Worker!, "result", before.Run!.Key, "unknown");
                break;
            case "worker.recovered" when e.Text("outcome") is not null:
                Says(
                    e.Text("worker_id")!,
                    "result",
                    $"{e.Text("assignment_id")}/{e.Step}/{e.Number("attempt") ?? 1}{(e.Flag("is_rollback") ? "/rollback" : "")}",
                    e.Flag("processes_stopped") ? "unknown" : Verdict(e)
                );
                break;
        }
    }

    /// <summary>Formats the success or failure and the exit code, which a worker's result and the resulting event have in common.</summary>
    public static string Verdict(ModelEvent e) => $"{(e.Text("outcome") == "succeeded" ? "good" : "bad")} {e.Number("exit_code")}";

    private bool Said(string worker, string kind, string run, string word) => _reports.Contains(new(worker, kind, run, word));

    private void Says(string worker, string kind, string run, string word) =>
        Unless(Said(worker, kind, run, word), $"{worker} never told {kind} '{word}' of {run}");

    private long _checking;

    private void Check(long session, string what, Action check)
    {
        if (_given.Contains(session))
            return;
        _checking = session;
        try
        {
            check();
        }
        catch (Objection e)
        {
            _given.Add(session);
            objects($"session {session}, {what}: {e.Message}");
        }
    }
}
