using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Plans a read on an imaginary host, with which servers and workers warm up. The plan never runs.</summary>
public static class SampleReadPlanner
{
    public const string Name = "warm-up";

    public static AdHocCommand Command { get; } = new("df -h / | sort") { Hosts = [Name] };

    public static SessionPlan CreatePlan()
    {
        var host = new InventoryHost
        {
            Name = Name,
            Address = "warm-up.invalid",
            User = Name,
            KeyCredential = "cred-warm-up",
            HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"],
            Environment = TargetEnvironment.Dev,
        };
        var runbook = AdHocRunbookBuilder.BuildRunbook(Command, out _)!;
        var compiled = PlanCompiler.Compile(new()
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = EnvironmentProfileCatalog.GetAdHocProfile(host.Environment),
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(new Dictionary<string, InventoryHost>(StringComparer.Ordinal) { [Name] = host }),
        });
        return compiled.Plan ?? throw new InvalidOperationException(compiled.Problems[0].Detail);
    }
}
