using Cavra.Actors.Grants;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Approves, under <c>on_call_reads: granted</c>, what a read grant would cover. Each step is checked, as a shift can end.</summary>
internal static class OnCallReadRules
{
    private const string RuleId = "auto.on-call";

    /// <summary>Returns the gate that approves the step, or null. Once people have been asked about a run, only they decide on it.</summary>
    public static PlannedGate? FindGate(Session session, int step, DecisionContext context)
    {
        if (context is not { Policy: { Settings.GrantsReadsOnCall: true } policy, OnCall: { } schedules })
            return null;

        // An AI agent's reads and unproven commands need an approver's explicit choice.
        if (session.Plan.GrantScope is not { Kind: GrantKind.Reads, Ticket: null or { IsExtension: false } } scope)
            return null;

        // A Terraform module can run any code.
        if (session.Plan.Steps.Any(TerraformSteps.RunsModule))
            return null;
        if (scope.Holder != session.RequestedBy || scope.PolicyRevision != policy.ReadGrantRevision)
            return null;
        if (step > session.Steps.Length || session.Approvals.Any(approval => !approval.Request.Automatic))
            return null;
        if (schedules.GetOnCallRoles(session.Tenant, session.RequestedBy) is not [var role, ..])
            return null;

        var rule = new RuleHit(RuleId, $"The policy grants reads to {session.RequestedBy}, who is on call for {OnCallRole.GetScheduleName(role)}.");
        return ApprovalGateEvaluator.CreateSingleStepGate(session.Plan.Steps[step - 1], [rule]) with { Automatic = true };
    }
}
