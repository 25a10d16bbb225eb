using System.Security.Cryptography;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// A vote: the approval task judges it, the session takes over what the task then says. The session reads the task first, so that a decision or an
/// expiry that it has not heard of does not surprise anyone.
/// </summary>
internal sealed class SessionVoting(
    SessionContext context,
    StoredSession stored,
    SessionEffects effects,
    SessionDeadlines deadlines,
    SessionTargetLocks targets,
    SessionApprovals approvals,
    SessionCommandHandler commands
)
{
    /// <summary>Passes a vote on to the task of the open gate and commits what the task says.</summary>
    public async Task<SessionReply> Vote(DecideStep vote)
    {
        var decisionContext = stored.Now(vote.Actor.Subject);
        if (await WasCounted(vote)) return commands.Reply();
        if (Decide(vote, decisionContext) is not Decision.Ballot) return await commands.Commit(vote, Decide(vote, decisionContext));
        var before = stored.Current;
        if (!await approvals.Synchronize()) return commands.Unavailable();

        // What the task said has its effects, whatever becomes of this vote.
        if (!ReferenceEquals(before, stored.Current))
        {
            await effects.Apply();
            if (await WasCounted(vote)) return commands.Reply();
        }

        if (Decide(vote, decisionContext) is not Decision.Ballot { Approval: var approval })
            return await commands.Commit(vote, Decide(vote, decisionContext));
        stored.NoteVote(vote.Traceparent);
        ApprovalReply reply;
        try
        {
            reply = await approvals.Task(approval).Vote(Ballot(vote));
        }
        catch (StoreUnavailableException)
        {
            return Uncounted();
        }

        return await TakeOver(vote, reply);
    }

    private async Task<SessionReply> TakeOver(DecideStep vote, ApprovalReply reply)
    {
        var seen = reply.Task is { } task ? await targets.Decide(new SessionInput.TaskSeen(task), stored.Now("system")) : null;
        if (reply.Refusal is not { } refusal) return seen is Decision.Accepted ? await commands.Commit(vote, seen) : commands.Reply();
        if (seen is Decision.Accepted { Events.Count: > 0 })
        {
            await stored.Commit(seen);
            await effects.Apply();
        }

        // The task has written the audit row of the refused vote.
        return refusal.Code == ApiError.Unavailable ? Uncounted() : commands.Reply(refusal);
    }

    /// <summary>
    /// Whether the vote counted is not known, or another activation decided the task: it is read again soon, whether or not anybody asks.
    /// </summary>
    private SessionReply Uncounted()
    {
        context.RetryDue = true;
        deadlines.Arm();
        return commands.Unavailable();
    }

    /// <summary>
    /// Whether this very request was counted before: the task had it, and the host ended before the session had it too. Its repeat is answered with
    /// what came of it and not with <c>already_decided</c>.
    /// </summary>
    private async Task<bool> WasCounted(DecideStep vote)
    {
        if (Mark(vote) is not { } mark || stored.Current is not { } session) return false;
        var voted = session.Approvals.Where(a => a.Request.StepNumbers.Contains(vote.StepNumber) && a.Votes.Any(v => v.By == vote.Actor.Subject));
        foreach (var approval in voted.Reverse())
        {
            Approval? task = null;
            if (!await context.Attempt(async () => task = await approvals.Task(approval.Id).View())) return false;
            if (task?.Votes.Any(v => v.By == vote.Actor.Subject && v.Mark == mark) == true) return true;
        }

        return false;
    }

    private Decision Decide(DecideStep vote, DecisionContext decisionContext) =>
        SessionMachine.Decide(stored.Current, new SessionInput.Asked(vote), decisionContext);

    private static ApprovalBallot Ballot(DecideStep vote) =>
        new(vote.Actor, vote.Approved, vote.Notes, vote.ApproverRole, vote.Digest, vote.TraceId) { BreakGlass = vote.BreakGlass, Mark = Mark(vote) };

    private static string? Mark(DecideStep vote) =>
        vote.Idempotency is { } mark
            ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{mark.Route}\n{mark.BodyDigest}\n{mark.Key}")))
            : null;
}
