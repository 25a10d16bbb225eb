using System.Text.Json.Nodes;
using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cavra.Actors.Contracts.Wire;

public sealed class PlannedStepTargetTests
{
    private static readonly string[] Fields = ["hosts", "cluster", "database", "target"];
    private static readonly ImmutableSortedDictionary<string, string> NoLabels = ImmutableSortedDictionary<string, string>.Empty;

    [Theory]
    [InlineData("hosts", "host")]
    [InlineData("cluster", "cluster")]
    [InlineData("database", "database")]
    [InlineData("target", "cloud")]
    public void Target_OfEachKind_TravelsInItsDocumentedField(string field, string kind)
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var orleans = services.GetRequiredService<Serializer>();
        var step = CreateStep(field);

        var json = JsonSerializer.Serialize(step, WireJson.Options);

        Fields.Where(JsonNode.Parse(json)!.AsObject().ContainsKey).ShouldBe([field]);
        PlannedStep[] copies =
            [JsonSerializer.Deserialize<PlannedStep>(json, WireJson.Strict)!, orleans.Deserialize<PlannedStep>(orleans.SerializeToArray(step))!];
        foreach (var copy in copies)
        {
            copy.Target.ShouldNotBeNull().Kind.ShouldBe(kind);
            copy.ListTargets().ShouldHaveSingleItem().Digest.ShouldBe(step.ListTargets().Single().Digest);
        }
    }

    [Fact]
    public void Target_SetThroughAnotherKind_IsReplacedButNotCleared()
    {
        var onHosts = CreateStep("hosts");
        var onCluster = onHosts with { Cluster = CreateStep("cluster").Cluster };

        onCluster.Hosts.IsDefault.ShouldBeTrue();
        (onCluster with { Hosts = [], Database = null }).Target.ShouldBeSameAs(onCluster.Target);
        (onCluster with { Cluster = null }).HasTargets.ShouldBeFalse();
        (onHosts with { Hosts = default }).Target.ShouldBeNull();
    }

    private static PlannedStep CreateStep(string field) => new()
    {
        Number = 1,
        Name = "Look",
        Phase = StepPhase.Main,
        Command = new() { Argv = ["true"] },
        SandboxProfile = "strict",
        Decision = null!,
        Digest = "digest",
        Target = CreateTarget(field),
    };

    private static IPlannedTarget CreateTarget(string field) => field switch
    {
        "hosts" => new PlannedHosts([new() { Name = "web-1", Address = "192.0.2.1", User = "deploy", KeyCredential = "key", HostKeys = [] }]),
        "cluster" => new PlannedKubeCluster { Name = "eu", Server = "https://k8s.example" },
        "database" => new PlannedDatabase
        {
            Name = "shop",
            Url = "postgresql://db.example/shop",
            Reader = new("reader", "cred-db"),
            Groups = [],
            Labels = NoLabels,
            MaxResultRows = 10,
        },
        _ => new PlannedWorkerTarget { Kind = "cloud", Name = "aws", Labels = NoLabels, Endpoints = [], Logins = [], Settings = NoLabels },
    };
}
