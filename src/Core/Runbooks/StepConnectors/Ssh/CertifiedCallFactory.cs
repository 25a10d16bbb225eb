using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Rebuilds from the plan the call for which a worker requests a login certificate.</summary>
public sealed class CertifiedCallFactory(LoginPermit permit, CertifiedCall purpose, bool isRollback, string nonce)
{
    public ConnectorCall CreateCall()
    {
        var host = permit.Step!.Hosts[0];
        var step = purpose == CertifiedCall.Preview && !permit.Step.IsDryRun ? PreviewStepFactory.CreateFromStep(permit.Step) : permit.Step;
        if (purpose == CertifiedCall.Files)
            return ArtifactFetchCallBuilder.CreateCall(step, host, nonce);
        if (purpose == CertifiedCall.Inspection)
        {
            var inspection = InspectionScript.CreateStep(permit.Inspected!, host);
            return new(inspection, inspection.Command, host, nonce);
        }

        if (purpose == CertifiedCall.Sources)
        {
            var check = HostChangeScript.CreateSourceCheckStep(step, host);
            return new(check, check.Command, host, nonce) { Become = check.Become };
        }

        if (purpose == CertifiedCall.Guard)
        {
            var guard = GuardScript.CreateStep(step, permit.RunKey!, host);
            return new(guard, guard.Command, host, nonce) { Become = guard.Become };
        }

        if (purpose == CertifiedCall.UndoCheck && HostChangeScript.CanCheckUndo(step, host))
        {
            var check = HostChangeScript.CreateUndoCheckStep(step, host);
            return new(check, check.Command, host, nonce) { Become = check.Become };
        }

        if (!isRollback && CreateProbedStep(step) is { } probed)
            return CreateProbedCall(probed, host);

        // These steps have no command of their own to run.
        var usesOnlyScript = step.IsDryRun || step.Undo is not null || (isRollback && step.Rollback!.Automatic);
        if (purpose == CertifiedCall.Check)
            return CreateCheckCall(permit.Check!, host);
        if (purpose == CertifiedCall.Change || (step.HostChange is not null && usesOnlyScript))
            return HostChangeScript.CreateCertifiedCall(step, permit.RunKey!, host, isRollback, nonce);

        step = PerHostOutputResolver.GetStepForHost(step, host.Name);
        var call = new ConnectorCall(step, PerHostOutputResolver.GetCommandForHost(step, host.Name, isRollback), host, nonce)
        {
            Become = isRollback ? step.Rollback?.Become : step.Become,
            IsRollback = isRollback,
            IsGuarded = step.Guard is not null && !isRollback,
        };
        return purpose == CertifiedCall.Step ? StepShellState.AddState(call, isRollback) : call;
    }

    private ConnectorCall CreateProbedCall(PlannedStep probed, PlannedHost host)
    {
        var call = new ConnectorCall(probed, probed.Command, host, nonce) { Become = probed.Become };
        return probed.Terminal is { Line: null } ? StepShellState.AddState(call, isRollback: false) : call;
    }

    private ConnectorCall CreateCheckCall(PlannedStep check, PlannedHost host)
    {
        var call = new ConnectorCall(check, check.Command, host, nonce) { Become = check.Become };
        return isRollback ? call : StepShellState.AddState(call, isRollback: false);
    }

    private PlannedStep? CreateProbedStep(PlannedStep step) => (step, purpose) switch
    {
        ({ HostChange.Probe: not null, IsDryRun: true }, CertifiedCall.Step or CertifiedCall.Preview) => ProbeScript.CreateListStep(step),
        ({ AppliedChange.Probe: not null }, CertifiedCall.Limited) => ProbeScript.CreateLimitedStep(step),
        _ => null,
    };
}
