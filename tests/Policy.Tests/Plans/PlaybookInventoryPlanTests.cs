using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>Tests the <c>inventory</c> field, which lets a playbook read data about hosts that it does not run on.</summary>
public sealed class PlaybookInventoryPlanTests
{
    [Fact]
    public void Compile_InventorySelector_IncludesHostsWithoutCredentials()
    {
        var step = CompilePlan("role=db|web", SampleInventory.ForEnvironment(TargetEnvironment.Dev)).Plan!.Steps.Single();

        step.Hosts.Select(h => h.Name).ShouldBe(["web-1"]);
        step.Inventory.Select(h => $"{h.Name} {h.Address} {h.Labels["role"]}").ShouldBe(["db-1 10.0.0.5 db", "web-2 10.0.0.2 web", "web-3 10.0.0.3 web"]);
        step.Credentials.Select(c => c.Id).ShouldBe(["cred-ssh"]);
        PlannedStepFields.GetDisplayValues(step).ShouldContain(new NamedValue("inventory", "db-1, web-2, web-3"));
    }

    [Fact]
    public void Compile_InventoryHostAddressChanges_ChangesDigest()
    {
        var hosts = SampleInventory.ForEnvironment(TargetEnvironment.Dev);
        var moved = hosts.ToDictionary(h => h.Key, h => h.Key == "db-1" ? h.Value with { Address = "10.0.0.9" } : h.Value, StringComparer.Ordinal);

        var digest = CompilePlan("db-1", hosts).Plan!.Steps[0].Digest;

        CompilePlan("db-1", hosts).Plan!.Steps[0].Digest.ShouldBe(digest);
        CompilePlan("db-1", moved).Plan!.Steps[0].Digest.ShouldNotBe(digest);
    }

    [Fact]
    public void Compile_InventorySelectorMatchesNothing_ReportsProblem() =>
        CompilePlan("role=nothing", SampleInventory.ForEnvironment(TargetEnvironment.Dev)).Problems.Single().Detail.ShouldContain("inventory: ");

    [Fact]
    public void Load_InventoryWithoutAnsibleConnector_ReportsProblem() =>
        RunbookLoader.Load("{runbook_id: rb-a, title: A, steps: [{name: X, hosts: web-1, inventory: db-1, command: [ls]}]}").Problems.Single().Message
            .ShouldContain("inventory field requires connector: ansible");

    private static CompiledPlan CompilePlan(string inventory, IReadOnlyDictionary<string, InventoryHost> hosts) =>
        PlaybookPlanFixture.CompilePlaybook($"inventory: '{inventory}'", hosts);
}
