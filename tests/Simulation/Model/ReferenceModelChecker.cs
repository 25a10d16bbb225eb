using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Checks a simulation's history against the reference model: each commit's events and their causes, each reply, each stored approval task,
/// and the final reads. A reply is valid if any session state between the request and the reply requires it. A session is no longer checked
/// after its first violation.
/// </summary>
internal sealed class ReferenceModelChecker(WorkerFleetModel fleet, Func<bool> isSplitBrain, Action<string> reportViolation)
{
    private readonly SortedDictionary<long, List<ModelSession>> _sessions = [];
    private readonly Dictionary<long, (ModelPlan Plan, string Ticket)> _plans = [];
    private readonly Dictionary<string, List<ModelApprovalTask>> _tasks = new(StringComparer.Ordinal);
    private readonly HashSet<ModelWorkerReport> _reports = [];
    private readonly List<TrackedRequest> _requests = [];
    private readonly HashSet<long> _failedSessions = [];

    /// <summary>A command that was sent to a session, and its progress.</summary>
    internal sealed class TrackedRequest(ModelCommand command, int stateCount)
    {
        public ModelCommand Command { get; } = command;

        /// <summary>The number of states that the session had when the command was sent.</summary>
        public int StateCountAtSend { get; } = stateCount;

        public Dictionary<string, int> TaskVersionsAtSend { get; } = new(StringComparer.Ordinal);

        /// <summary>Whether the command caused a commit.</summary>
        public bool CausedCommit { get; set; }

        public bool HasReply { get; set; }
    }

    public TrackedRequest TrackRequest(ModelCommand command, ModelPlan? plan = null)
    {
        if (plan is not null)
            _plans[command.Session] = (plan, command.Ticket!);
        var request = new TrackedRequest(command, GetStateHistory(command.Session).Count);
        foreach (var (id, versions) in _tasks)
            if (versions[0].Session == command.Session)
                request.TaskVersionsAtSend[id] = versions.Count;
        _requests.Add(request);
        return request;
    }

    /// <summary>Checks the reply to a request.</summary>
    /// <param name="code">The refusal code, or null for success.</param>
    public void CheckReply(TrackedRequest request, string? code, bool replayed, DateTimeOffset now) =>
        RunSessionCheck(request.Command.Session, $"answer to {request.Command.Actor}'s {request.Command.Kind}", () =>
        {
            request.HasReply = true;
            if (code == "unavailable")
                return;
            if (request.Command.Kind == "create")
            {
                CheckCreateReply(request, code, replayed);
                return;
            }

            // With two identical requests, such as a double click, either one may have caused the commit.
            if (request.CausedCommit != code is null && FindIdenticalRequest(request) is { } twin)
                (request.CausedCommit, twin.CausedCommit) = (twin.CausedCommit, request.CausedCommit);
            Require(code is null || !request.CausedCommit, $"done, and refused with {code}");
            var allowed = GetAllowedReplies(request, now);
            if (code is null)
                Require(request.CausedCommit || allowed.Contains(ExpectedReplyCalculator.AlreadyApplied), $"answered as done, and nothing was; due was {string.Join(" or ", allowed)}");
            else
                Require(allowed.Contains(code), $"refused with {code}; due was {string.Join(" or ", allowed)}");
        });

    /// <summary>Records a report that a worker has sent.</summary>
    public void RecordWorkerReport(ModelWorkerReport report) => _reports.Add(report);

    /// <summary>Applies the events of one commit to the model and checks that each event has a cause.</summary>
    public void CheckCommit(long session, IReadOnlyList<ModelEvent> events) =>
        RunSessionCheck(session, $"commit of {string.Join(", ", events.Select(e => e.Type))}", () =>
        {
            var versions = GetStateHistory(session);
            var before = versions.Count == 0 ? null : versions[^1];
            var state = before;
            foreach (var e in events)
            {
                var next = state is null
                    ? SessionReferenceModel.CreateFromFirstEvent(session, CheckCreationAndGetPlan(session, e), e)
                    : SessionReferenceModel.ApplyEvent(state, e);
                CheckEventCause(state, next, e);
                state = next;
            }

            versions.Add(SessionReferenceModel.CompleteCommit(state!, events[^1].At));
        });

    /// <summary>Checks a newly stored version of an approval task.</summary>
    public void CheckStoredTask(ModelApprovalTask task) => RunSessionCheck(task.Session, $"task {task.Id} stored as {task.State}", () =>
        {
            if (!_tasks.TryGetValue(task.Id, out var versions))
                _tasks[task.Id] = versions = [];
            var before = versions.Count == 0 ? null : versions[^1];
            versions.Add(task);
            ApprovalTaskModel.CheckTransition(before, task);
            var gate = GetStateHistory(task.Session).SelectMany(s => s.Gates).LastOrDefault(g => g.Id == task.Id)
                ?? throw new Objection("nobody asked for it");
            RequireEqual(task.Digest, gate.Digest, "its digest");
            RequireEqual(task.Quorum, gate.Quorum, "its quorum");
            RequireSequenceEqual(task.Steps, gate.Steps, "its steps");
            RequireEqual(task.ExpiresAt, gate.ExpiresAt, "its end");
            if (before is null)
                ApprovalTaskModel.CheckKeptVotes(FindPredecessor(task), task);
            if (before is null || task.Votes.Length == before.Votes.Length)
                return;
            var vote = task.Votes[^1];
            var voteRequest = ClaimCausingRequest("vote", vote.By, task.Session, c =>
                c.Approved == vote.Approved && (c.ApprovalId is null || c.ApprovalId == task.Id) && task.Steps.Contains(c.Step ?? 0)
            );
            Require(voteRequest is not null, $"{vote.By} did not vote so");
            Require(vote.Roles.All(role => voteRequest!.Command.Roles.Contains(role)), $"{vote.By} voted without holding {string.Join(' ', vote.Roles)}");
        });

    /// <summary>Checks that the session read at the end of the simulation matches the model.</summary>
    public void CheckFinalRead(ObservedSession read) => RunSessionCheck(read.Id, "read", () =>
        {
            var expected = GetStateHistory(read.Id)[^1];
            RequireEqual(read.State, expected.State, "state");
            RequireEqual(read.Reason, expected.Reason, "reason");
            RequireEqual(read.LastEventSeq, expected.LastEventId, "last_event_seq");
            RequireEqual(read.AssignmentRetryCount, expected.AssignmentRetries, "assignment_retry_count");
            if (expected.Placement.HasWorker)
                RequireEqual(read.WorkerId, expected.Placement.Worker, "worker_id");
            RequireSequenceEqual(
                read.Steps.Select(t => t with { Attempt = t.Attempt == 0 ? 1 : t.Attempt }),
                expected.Steps.Select(t => new ObservedStep(t.Number, t.State, t.Reason, t.Outcome, t.Attempt, t.ExitCode)),
                "steps"
            );
            RequireSequenceEqual(
                read.Approvals,
                expected.Gates.Where(g => !g.Automatic).Select(g => new ObservedApproval(g.Id, g.State, g.Reason, g.Quorum, FormatVotes(g.Votes))),
                "approvals"
            );
        });

    /// <summary>Formats votes as a string for comparison.</summary>
    public static string FormatVotes(IEnumerable<ModelVote> votes) => string.Join(',', votes.Select(v => $"{v.By}{(v.Approved ? "+" : "-")}"));

    private ModelApprovalTask? FindPredecessor(ModelApprovalTask task) =>
        GetStateHistory(task.Session)[^1].Gates.FirstOrDefault(gate => gate.Successor == task.Id) is { } expired ? _tasks[expired.Id][^1] : null;

    private TrackedRequest? FindIdenticalRequest(TrackedRequest request) =>
        _requests.Find(a => !a.HasReply && a.CausedCommit != request.CausedCommit && a.Command.Signature == request.Command.Signature);

    private List<ModelSession> GetStateHistory(long session)
    {
        if (!_sessions.TryGetValue(session, out var versions))
            _sessions[session] = versions = [];
        return versions;
    }

    private ModelPlan CheckCreationAndGetPlan(long session, ModelEvent e)
    {
        var created = ClaimCausingRequest("create", e.Actor, session, _ => true) ?? throw new Objection($"{e.Actor} did not ask for it");
        created.CausedCommit = true;
        var (plan, ticket) = _plans[session];
        RequireEqual(e.GetString("ticket_id"), ticket, "ticket_id");
        var activeSession = _sessions.Values.FirstOrDefault(v =>
            v.Count > 0 && v[^1] is { HasEnded: false } s && s.Id != session && _plans[s.Id].Ticket == ticket
        );
        Require(activeSession is null, $"{ticket} has session {activeSession?[^1].Id} already");
        return plan;
    }

    private void CheckCreateReply(TrackedRequest request, string? code, bool replayed)
    {
        var ticket = request.Command.Ticket;
        var others = _sessions.Values.Where(v => v.Count > 0 && _plans[v[0].Id].Ticket == ticket).ToArray();
        switch (code)
        {
            case null when replayed:
                Require(
                    _requests.Any(a => a.CausedCommit && a.Command.Kind == "create" && a.Command.Key == request.Command.Key),
                    "replayed, and nothing was created under the key"
                );
                break;
            case null:
                Require(request.CausedCommit, "created, and nothing was");
                break;
            case "ticket_busy":
                Require(others.Any(v => v[0].Id != request.Command.Session && v.Any(s => !s.HasEnded)), "busy, and the ticket had no live session");
                Require(!request.CausedCommit, "done, and refused");
                break;
            default:
                throw new Objection($"refused with {code}");
        }
    }

    private HashSet<string> GetAllowedReplies(TrackedRequest request, DateTimeOffset now)
    {
        var states = GetStateHistory(request.Command.Session);
        var allowed = new HashSet<string>(StringComparer.Ordinal);
        if (states.Count == 0)
            allowed.Add("not_found");
        foreach (var state in states.Skip(Math.Max(0, request.StateCountAtSend - 1)))
        {
            var reply = ExpectedReplyCalculator.GetReply(state, request.Command);
            if (reply == ExpectedReplyCalculator.DependsOnTask)
                allowed.UnionWith(GetAllowedVoteReplies(request, state.OpenGate!.Id, now));
            else
                allowed.Add(reply);
        }

        return allowed;
    }

    /// <summary>Returns the allowed replies to a vote. The task may not be stored yet, and it may expire before the reply is sent.</summary>
    private IEnumerable<string> GetAllowedVoteReplies(TrackedRequest request, string approvalId, DateTimeOffset now)
    {
        if (!_tasks.TryGetValue(approvalId, out var versions))
            return [ExpectedReplyCalculator.Accepted];
        var candidates = versions.Skip(Math.Max(0, request.TaskVersionsAtSend.GetValueOrDefault(approvalId) - 1));
        return candidates.SelectMany(t => new[] { ExpectedReplyCalculator.GetTaskVoteReply(
            t, request.Command, DateTimeOffset.MinValue), ExpectedReplyCalculator.GetTaskVoteReply(t, request.Command, now) });
    }

    /// <summary>
    /// Finds a matching request that has no reply and has not caused a commit, and marks it as the cause. Returns null if there is none.
    /// </summary>
    private TrackedRequest? ClaimCausingRequest(string kind, string actor, long session, Func<ModelCommand, bool> matches)
    {
        var cause = _requests.Find(a =>
            a is { CausedCommit: false, HasReply: false }
            && a.Command.Kind == kind
            && a.Command.Actor == actor
            && a.Command.Session == session
            && matches(a.Command)
        );
        if (cause is not null)
            cause.CausedCommit = true;
        return cause;
    }

    /// <summary>Checks that a command, approval task or worker report accounts for the event.</summary>
    private void CheckEventCause(ModelSession? before, ModelSession after, ModelEvent e)
    {
        if (before is null)
            return;
        switch (e.Type)
        {
            case "session.cancelled":
                if (before.FollowUp.Kind != "cancel" || before.State != "paused")
                    RequireCausingRequest(e, "cancel", c => c.Reason == e.GetString("detail"));
                break;
            case "session.directive":
                var kind = e.GetString("directive")!;
                var reason = e.GetString("reason");
                if (kind == "pause")
                    RequireCausingRequest(e, "pause", c => c.Reason == reason);
                else if (kind == "answer")
                    RequireCausingRequest(e, "answer", c => reason!.EndsWith(": " + c.Reason, StringComparison.Ordinal)
                        && ExpectedReplyCalculator.GetReply(before, c) == ExpectedReplyCalculator.Accepted);
                else if (
                    kind != "rollback"
                    || ClaimCausingRequest("rollback", e.Actor, before.Id, c => c.Reason == reason && c.Step == e.GetInt32("rollback_step")) is null
                )
                    RequireCausingRequest(e, "directive", c => c.Directive == kind && c.Reason == reason);
                break;
            case "session.paused" when e.GetString("reason") is null && before.FollowUp.Kind is "nothing" or "leave":
                if (before.Rollback is null)
                    RequireCausingRequest(e, "pause", c => c.Reason == e.GetString("detail"));
                break;
            case "approval.vote":
                Require(
                    _tasks.TryGetValue(e.GetString("approval_id")!, out var voted)
                        && voted[^1].Votes.Any(v => v.By == e.Actor && v.Approved == e.GetBoolean("approved")),
                    "a vote that no task has"
                );
                break;
            case "approval.resolved" when !e.GetBoolean("automatic"):
                Require(
                    _tasks.TryGetValue(e.GetString("approval_id")!, out var task) && task[^1].State == (e.GetBoolean("approved") ? "approved" : "rejected"),
                    "resolved as no task is"
                );
                break;
            case "approval.expired" when e.GetString("reason") == "sla":
                Require(
                    _tasks.TryGetValue(e.GetString("approval_id")!, out var breached) && breached[^1] is { State: "expired", Reason: "sla" },
                    "expired as no task is"
                );
                break;
            case "session.assigned":
                // During a split brain, two servers assign worker slots independently.
                if (isSplitBrain())
                    break;
                var worker = after.Placement.Worker!;
                fleet.CheckAssignment(
                    worker,
                    1
                        + _sessions.Values.Count(v =>
                            v.Count > 0 && v[^1].Id != after.Id && v[^1].Placement.Worker == worker && v[^1].Placement.HasWorker
                        ),
                    e.At
                );
                break;
            default:
                CheckWorkerReportedEvent(before, after, e);
                break;
        }
    }

    private void RequireCausingRequest(ModelEvent e, string kind, Func<ModelCommand, bool> matches) =>
        Require(ClaimCausingRequest(kind, e.Actor, _currentSession, matches) is not null, $"{e.Actor} did not ask for {e.Type}");

    /// <summary>Checks events that only a report from the session's assigned worker can cause.</summary>
    private void CheckWorkerReportedEvent(ModelSession before, ModelSession after, ModelEvent e)
    {
        if (before.Placement.Kind == "offered" && after.Placement.Kind == "held")
            RequireWorkerReport(before.Placement.Worker!, "preflight", before.Placement.Assignment!, "yes");
        switch (e.Type)
        {
            case "session.assignment_failed" when e.GetString("reason") == "refused":
                RequireWorkerReport(before.Placement.Worker!, "ack", before.Placement.Assignment!, "no");
                break;
            case "session.assignment_failed" when e.GetString("reason") == "assignment_error":
                Require(
                    HasWorkerReport(before.Placement.Worker!, "preflight", before.Placement.Assignment!, "no")
                        || e.At >= before.Placement.AckBy - SessionReferenceModel.AckTimeout + SessionReferenceModel.PreflightTimeout,
                    "a pre-flight that failed, and no worker said so"
                );
                break;
            case "execution.step.output":
                RequireWorkerReport(before.Placement.Worker!, "output", before.Execution!.Key, $"{e.GetInt32("stream_seq")} {e.GetString("data")}");
                break;
            case "execution.step.failed" or "execution.rollback.completed" when SessionReferenceModel.IsRemoteOutcomeUnknown(e):
                RequireWorkerReport(before.Placement.Worker!, "result", before.Execution!.Key, "open");
                break;
            // Manual steps have no worker report.
            case "execution.step.completed" when before.Execution is not null:
            case "execution.step.failed" or "execution.rollback.completed" when before.Execution is not null && e.GetString("outcome") != "unknown":
                RequireWorkerReport(before.Placement.Worker!, "result", before.Execution!.Key, FormatOutcome(e));
                break;
            case "worker.lost" when e.GetString("reason") == "restarted":
                RequireWorkerReport(before.Placement.Worker!, "result", before.Execution!.Key, "unknown");
                break;
            case "worker.recovered" when e.GetString("outcome") is not null:
                RequireWorkerReport(
                    e.GetString("worker_id")!,
                    "result",
                    $"{e.GetString("assignment_id")}/{e.Step}/{e.GetInt32("attempt") ?? 1}{(e.GetBoolean("is_rollback") ? "/rollback" : "")}",
                    e.GetBoolean("processes_stopped") ? "unknown" : FormatOutcome(e)
                );
                break;
        }
    }

    /// <summary>Formats the success or failure and the exit code, which a worker's result and the resulting event have in common.</summary>
    public static string FormatOutcome(ModelEvent e) => $"{(e.GetString("outcome") == "succeeded" ? "good" : "bad")} {e.GetInt32("exit_code")}";

    private bool HasWorkerReport(string worker, string kind, string attemptKey, string value) =>
        _reports.Contains(new(worker, kind, attemptKey, value));

    private void RequireWorkerReport(string worker, string kind, string attemptKey, string value) =>
        Require(HasWorkerReport(worker, kind, attemptKey, value), $"{worker} never told {kind} '{value}' of {attemptKey}");

    private long _currentSession;

    private void RunSessionCheck(long session, string description, Action check)
    {
        if (_failedSessions.Contains(session))
            return;
        _currentSession = session;
        try
        {
            check();
        }
        catch (Objection e)
        {
            _failedSessions.Add(session);
            reportViolation($"session {session}, {description}: {e.Message}");
        }
    }
}
