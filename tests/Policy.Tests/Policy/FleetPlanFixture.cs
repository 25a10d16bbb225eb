using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy;

/// <summary>Compiles plans in dev against an inventory with hosts of two teams. The requester is on call for payments.</summary>
internal static class FleetPlanFixture
{
    public static readonly DateTimeOffset Now = new(2026, 12, 18, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Returns the text of a policy file in which <paramref name="sections"/> starts on line 6.</summary>
    public static string CreatePolicyText(string sections) =>
        $"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n{sections}";

    public static CompileRequest CreateRequest(string sections, string steps, int hostsPerTeam = 2, string runbookFields = "")
    {
        var runbook = RunbookSamples.LoadValid($"runbook_id: rb-test\ntitle: Test\nenvironments: [dev]\n{runbookFields}\nsteps:\n{steps}");
        var hosts = Enumerable.Range(1, hostsPerTeam).SelectMany(i => new[] { CreateHost($"pay-{i}", "payments"), CreateHost($"web-{i}", "web") });
        return new()
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Load(CreatePolicyText(sections), out var problems) ?? throw new InvalidOperationException(problems[0].Message),
            Inventory = TargetInventory.From(hosts.ToImmutableDictionary(host => host.Name)),
        };
    }

    public static ChangeRequest CreateChangeRequest(CompileRequest request, SessionPlan plan, ChangeRecordLookupResult? record = null)
    {
        var actor = new Actor { Subject = "ann", Tenant = new TenantId("t"), Roles = ["operator", OnCallRole.ForSchedule("payments")] };
        return ChangeRequest.ForNewSession(actor, "CHG1", Now, request, plan) with { Record = record };
    }

    public static CompiledPlan CompileWithRequirements(
        CompileRequest request, string? emergencyReason = null, ChangeRecordLookupResult? record = null)
    {
        var compiled = PlanCompiler.Compile(request);
        compiled.Problems.ShouldBeEmpty();
        return PlanRequirementApplier.Apply(request, compiled, CreateChangeRequest(request, compiled.Plan!, record), emergencyReason);
    }

    private static InventoryHost CreateHost(string name, string team) => new()
    {
        Name = name,
        Address = name + ".example",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFaKLdoaiNd5hlGNmr9VX3c0E2bTyOJZp5y0XIqfQz9a"],
        Environment = TargetEnvironment.Dev,
        Labels = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal).Add("team", team),
    };
}
