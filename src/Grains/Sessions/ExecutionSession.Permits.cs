using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Authorizes the credentials and logins of the attempt that is running.</summary>
internal sealed partial class ExecutionSession
{
    public async Task<CredentialPermit> AuthorizeCredentialsAsync(WorkerId worker, CredentialRun run)
    {
        if (!await _stored.TryEnsureLoadedAsync()) return new() { Refusal = SessionCommandHandler.StoreUnavailableRefusal };
        if (_stored.Current is not { } session)
            return new() { Refusal = Refusal.Create(ApiError.NotFound, "run not found") };
        // A command is sent to a worker only after policy checks and approvals, and an inspection only if policy allows it unasked.
        var key = new RunKey(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback);
        if (!session.IsCurrentAssignment(worker, run.AssignmentId)
            || session.Run is not { Started: false, Stop: null, MustNotStart: false } attempt || attempt.Key != key)
            return new() { Refusal = Refusal.Create(ApiError.StaleAssignment, "this step attempt is not waiting to start on this worker") };
        if (await _stored.RefuseIfGrantEndedAsync() is { } ended) return new() { Refusal = ended };
        var step = session.Plan.Steps[run.StepNumber - 1];
        var isAdHocRead = session.ParentId is not null && step.IsProvenReadOnly;
        return new()
        {
            Tenant = session.Tenant,
            Environment = session.Plan.Environment,
            Uses = step.Credentials,
            ShellStateScope = SessionShellStateGuard.GetKeyScope(session, step),
            ParentId = step.Hosts.IsDefaultOrEmpty ? null : session.ParentId,
            Requester = session.RequestedBy,
            CanCombineCommits = isAdHocRead && session.Steps[run.StepNumber - 1].CredentialsUsed.IsEmpty,
        };
    }

    public async Task<LoginPermit> AuthorizeLoginAsync(WorkerId worker, CredentialRun run, string host)
    {
        if (!await _stored.TryEnsureLoadedAsync()) return new() { Refusal = SessionCommandHandler.StoreUnavailableRefusal };
        if (_stored.Current is not { } session)
            return new() { Refusal = Refusal.Create(ApiError.NotFound, "run not found") };
        var key = new RunKey(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback);
        // This is the same check as for credentials, except that the attempt may have started: a step on many hosts logs in long after it
        // starts.
        if (!session.IsCurrentAssignment(worker, run.AssignmentId) || session.Run is not { Stop: null } attempt || attempt.Key != key)
            return new() { Refusal = Refusal.Create(ApiError.StaleAssignment, "this step attempt is not assigned to this worker") };
        if (await _stored.RefuseIfGrantEndedAsync() is { } ended) return new() { Refusal = ended };
        var estimated = PreviewFold.FindRunningEstimate(session)?.ApplyTo(session.Plan.Steps[run.StepNumber - 1]);
        var step = estimated ?? ItemBinder.GetRunningStep(session, run.StepNumber);
        if (TargetKinds.ListSshHosts(step).FirstOrDefault(h => h.Name == host) is not { } plannedHost)
            return new() { Refusal = Refusal.Create(ApiError.NoSuchHost, "the step does not run on this host") };
        var inspected = estimated ?? PreviewStepFactory.FindInspected(step, session.Plan.Steps);
        // The command itself is not approved yet, so no certificate may allow it.
        if (attempt.IsInspection) step = PreviewStepFactory.CreateFromStep(step);
        var check = run.IsRollback ? HostChangeRules.FindCheckToRepeat(session, step) : HealthScript.CreateCheckStep(step);
        return new()
        {
            Tenant = session.Tenant,
            Inspected = inspected,
            Step = step with
            {
                Hosts = [plannedHost],
                HostValues = step.HostValues.IsDefault ? default : [.. step.HostValues.Where(v => v.Host == host)],
            },
            RunKey = HostChangeRules.GetRunKey(session),
            Check = check is { Hosts.IsDefault: false } && check.Hosts.Any(h => h.Name == host) ? check with { Hosts = [plannedHost] } : null,
            Requester = session.RequestedBy,
            Ticket = session.TicketId,
            TimeLeftAfterUpgrade = ScriptFormatRules.FindTimeLeftAfterUpgrade(session, _context.UtcNow),
        };
    }
}
