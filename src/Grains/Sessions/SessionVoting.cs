using System.Security.Cryptography;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Handles approval votes. The approval task evaluates the vote, and the session then commits the task's new state. The session reads the
/// task first to pick up any decision or expiry that it missed.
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
    /// <summary>Forwards a vote to the open gate's approval task and commits the result.</summary>
    public async Task<SessionReply> Vote(DecideStep vote)
    {
        var decisionContext = stored.Now(vote.Actor.Subject);
        if (await WasCounted(vote)) return commands.Reply();
        if (Decide(vote, decisionContext) is not Decision.Ballot) return await commands.Commit(vote, Decide(vote, decisionContext));
        var before = stored.Current;
        if (!await approvals.Synchronize()) return commands.Unavailable();

        // Apply the effects of the task's state now, whatever the outcome of this vote.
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

        // The approval task has already written the audit entry for the refused vote.
        return refusal.Code == ApiError.Unavailable ? Uncounted() : commands.Reply(refusal);
    }

    /// <summary>
    /// Schedules a reread of the approval task and returns an unavailable reply. Used when the vote's outcome is unknown or another
    /// activation decided the task.
    /// </summary>
    private SessionReply Uncounted()
    {
        context.RetryDue = true;
        deadlines.Arm();
        return commands.Unavailable();
    }

    /// <summary>
    /// Returns whether the approval task already counted this exact request. That happens when the server stops after the task stores the
    /// vote but before the session does. The retry then gets the vote's result instead of <c>already_decided</c>.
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
