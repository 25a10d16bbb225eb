using Cavra.Actors.Clouds;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>A cloud account: any program runs on the worker, with the account's variables, endpoints and one of its logins.</summary>
internal sealed class CloudKind : WorkerTargetKind<InventoryCloud>
{
    private const int LeaseSeconds = 300;

    public override string Name => InventoryCloud.KindName;

    public override ImmutableArray<object> Rules { get; } = [new CloudStepPlanner(), new CloudLockPlanner(), new TerraformStepExpander()];

    public override TargetAccess DescribeAccess(PlannedStep step)
    {
        var access = base.DescribeAccess(step);
        var cloud = PlannedCloud.From(step.Target)!;
        return cloud.GetRole(step.Login) is { } role ? access with { Users = [role], MaxSeconds = cloud.MaxRoleSeconds } : access;
    }

    protected override IEnumerable<string> ListEndpoints(InventoryCloud target) => target.Endpoints;

    protected override IEnumerable<CredentialUse> ListLogins(InventoryCloud target) =>
        new[] { target.WriteCredential, target.ReadCredential }.OfType<string>().Select(id => new CredentialUse(id, null, LeaseSeconds));

    protected override ImmutableSortedDictionary<string, string> GetSettings(InventoryCloud target) => PlannedCloud.CreateSettings(target);

    /// <summary>A read that starts none of the cloud's programs gets no credential, so it can read whatever it likes.</summary>
    protected override PlannedStep CompleteBinding(PlannedStep planned, PlanningContext context)
    {
        if (planned.Login == TargetLogins.Check)
            return planned;

        var programs = PlannedCloud.From(planned.Target)!.Programs;
        var steps = planned.Preview is { } preview ? [planned, planned with { Command = preview.Command }] : new[] { planned };
        var commands = steps.SelectMany(context.Request.AnalyzeCommandAndRollback).SelectMany(facts => facts.Commands);
        if (commands.Any(command => programs.Contains(command.Program)))
            return planned;

        var local = planned with { Login = TargetLogins.None };

        // Policy repeats the proof once the values of a condition or an earlier output are known.
        return context.Request.HasNoSideEffects(local with { Template = null }) ? local : planned;
    }
}
