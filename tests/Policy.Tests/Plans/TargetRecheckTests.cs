using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>Edits each field of a planned target, so that a missing or miswired recheck rule fails here.</summary>
public sealed class TargetRecheckTests
{
    private static readonly InventoryHost Host =
        FleetPlanFixture.CreateRequest("", "  - {command: uptime}").Inventory.Get<InventoryHost>()["web-1"] with
        { Environment = TargetEnvironment.Staging };

    private static readonly KubernetesCluster Cluster = KubePlanFixture.Staging with { AllowHelmSecrets = true };

    private static readonly InventoryDatabase Database = new()
    {
        Name = "shop",
        Environment = TargetEnvironment.Staging,
        Url = "postgresql://db.example/shop",
        ReadCredential = "cred-read",
        WriteCredential = "cred-write",
        AutoApproveReads = true,
        AllowPreviews = true,
    };

    [Fact]
    public void I9_HostField_Edited_StopsTheStepUnlessExempt() => AssertEveryFieldIsChecked(
        HostFieldDefinitions.Schema, Host, host => CreateInventory(host, Cluster, Database), "{hosts: web-1, become: root, command: uptime}");

    [Fact]
    public void I9_ClusterField_Edited_StopsTheStepUnlessExempt() => AssertEveryFieldIsChecked(
        KubeClusterFieldDefinitions.Schema, Cluster, cluster => CreateInventory(Host, cluster, Database), "{cluster: eu, command: kubectl get pods}");

    [Fact]
    public void I9_DatabaseField_Edited_StopsTheStepUnlessExempt() => AssertEveryFieldIsChecked(
        DatabaseFieldDefinitions.Schema,
        Database,
        database => CreateInventory(Host, Cluster, database),
        "{database: shop, sql: SELECT 1}, {database: shop, sql: UPDATE t SET n = 1 WHERE id = 2}");

    private static void AssertEveryFieldIsChecked<T>(TargetSchema<T> kind, T target, Func<T, TargetInventory> toInventory, string steps)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        var inventory = toInventory(target);
        var request = KubePlanFixture.CreateRequest($"steps: [{steps}]") with { Inventory = inventory };
        var plan = PlanCompiler.Compile(request).Plan!;

        IsStopped(plan, inventory).ShouldBeFalse();
        foreach (var field in kind.Fields)
        {
            var rule = field.Recheck.ShouldNotBeNull($"{field.Name} needs a recheck rule");
            var edited = field.WithValue(target, CreateOtherValue(field, target));
            IsStopped(plan, toInventory(edited)).ShouldBe(rule is not RecheckRule<T>.Exempt, field.Name);
        }
    }

    private static bool IsStopped(SessionPlan plan, TargetInventory inventory) =>
        plan.Steps.Any(step => TargetKinds.FindChange(step, new(inventory, plan.Environment, () => [Host.Name])) is not null);

    private static TargetInventory CreateInventory(InventoryHost host, KubernetesCluster cluster, InventoryDatabase database) =>
        TargetInventory.From(ByName(host)).With(ByName(cluster)).With(ByName(database));

    private static Dictionary<string, T> ByName<T>(T target)
        where T : class, IRegistryItem<T> => new() { [target.Name] = target };

    private static object CreateOtherValue<T>(TargetField<T> field, T target) => field.Shape switch
    {
        BooleanShape => !field.IsSet(target),
        IntegerShape range => (int)range.Max,
        ChoiceShape shape => shape.Choices.First(choice => !choice.Equals(field.GetValue(target))),
        ListShape => ImmutableArray.Create("other"),
        DictionaryShape => ImmutableSortedDictionary<string, string>.Empty.Add("role", "web"),
        _ when field.Name == "missing_since" => DateTimeOffset.UnixEpoch,
        _ => "other",
    };
}
