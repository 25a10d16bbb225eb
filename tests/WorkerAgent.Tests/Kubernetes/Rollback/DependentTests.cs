using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes.Rollback;

/// <summary>Tests deletions that also delete other objects, against a real API server. The system tests add the real garbage collector.</summary>
[Trait("Tier", "Slow")]
public sealed class DependentTests
{
    private const string ClaimSpec = """{"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}""";
    private const string PodSpec = """{"spec":{"containers":[{"name":"web","image":"web:1"}]}}""";
    private const string Orphan = """{"propagationPolicy":"Orphan"}""";
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100));

    [RealKubernetesTheory]
    [InlineData("/app")]
    [InlineData("?labelSelector=set%3Da")]
    public async Task Delete_IndirectlyOwnsVolumeClaim_IsRefused(string selection)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var secret = await CreateAsync(step, step.Core + "/secrets", "login", "{}", await step.Cluster.GetAsync(step.ConfigMaps + "/app"));
        await CreateAsync(step, step.Core + "/persistentvolumeclaims", "data", ClaimSpec, secret);

        (await RefuseAsync(step, "DELETE", step.ConfigMaps + selection)).ShouldContain("it also deletes persistentvolumeclaims/data");

        (await step.ExistsAsync(step.ConfigMaps + "/app")).ShouldBeTrue();
        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rollback_DeletedOwner_RestoresDependentsWithNewOwnerUids(bool wasCollected)
    {
        using var step = await RollbackTestStep.CreateAsync();
        string[] paths = [step.ConfigMaps + "/app", step.Core + "/secrets/login", step.ConfigMaps + "/leaf"];
        var secret = await CreateAsync(step, step.Core + "/secrets", "login", """{"data":{"a":"Yg=="}}""", await step.Cluster.GetAsync(paths[0]));
        await CreateAsync(step, step.ConfigMaps, "leaf", "{}", secret);
        await step.ChangeAsync("DELETE", paths[0]);
        foreach (var path in wasCollected ? paths[1..] : [])
            await step.Cluster.SendAsync(HttpMethod.Delete, path);

        // The first attempt stops after it has recreated the owner, so the second one cannot know the new UID from memory.
        step.BeforeServerRequest = request => request is { Action: SavedObjectAction.LoadPrevious, Position: < long.MaxValue }
            ? RollbackTestStep.ThrowRefusalAsync()
            : Task.CompletedTask;
        (await step.RollBackAsync()).ShouldNotBeNull();
        step.BeforeServerRequest = _ => Task.CompletedTask;
        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        foreach (var (owner, dependent) in paths.Zip(paths[1..]))
            (await step.ReadAsync(dependent, "metadata", "ownerReferences"))!.ShouldContain((await step.ReadAsync(owner, "metadata", "uid"))!);
        (await step.ReadAsync(paths[1], "data")).ShouldBe("""{"a":"Yg=="}""");
    }

    [RealKubernetesFact]
    public async Task Delete_ClaimHasSecondOwner_IsRefusedOnlyForTheLastOwner()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var claim = step.Core + "/persistentvolumeclaims/data";
        var (app, web) = (await step.Cluster.GetAsync(step.ConfigMaps + "/app"), await step.Cluster.GetAsync(step.Web));
        await CreateAsync(step, step.Core + "/persistentvolumeclaims", "data", ClaimSpec, app, web);

        await step.ChangeAsync("DELETE", step.ConfigMaps + "/app");
        (await RefuseAsync(step, "DELETE", step.Web)).ShouldContain("persistentvolumeclaims/data");

        await step.Cluster.PatchAsync(claim, new JsonObject { ["metadata"] = new JsonObject { ["ownerReferences"] = ReferTo(web) } }.ToJsonString());
        (await step.RollBackAsync()).ShouldBeNull(step.Output);
        (await step.ReadAsync(claim, "metadata", "ownerReferences"))!.ShouldContain((await step.ReadAsync(step.ConfigMaps + "/app", "metadata", "uid"))!);
    }

    [RealKubernetesFact]
    public async Task Delete_AccountWithTokenSecret_IsRefused()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var accounts = step.Core + "/serviceaccounts";
        await CreateAsync(step, accounts, "ci", "{}");
        await CreateAsync(step, accounts, "plain", "{}");
        await step.Cluster.CreateAsync(step.Core + "/secrets", """
            {"type":"kubernetes.io/service-account-token","metadata":{"name":"ci-token","annotations":{"kubernetes.io/service-account.name":"ci"}}}
            """);

        (await RefuseAsync(step, "DELETE", accounts + "/ci", Orphan)).ShouldContain("secrets/ci-token");
        await step.ChangeAsync("DELETE", accounts + "/plain");
    }

    [RealKubernetesFact]
    public async Task Rollback_ServiceWithoutSelector_RestoresItsEndpoints()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await CreateAsync(step, step.Core + "/services", "db", """{"spec":{"clusterIP":"None","ports":[{"port":5432}]}}""");
        await CreateAsync(step, step.Core + "/endpoints", "db", """{"subsets":[{"addresses":[{"ip":"192.0.2.1"}],"ports":[{"port":5432}]}]}""");
        await step.ChangeAsync("DELETE", step.Core + "/services/db");
        (await step.ExistsAsync(step.Core + "/endpoints/db")).ShouldBeFalse();

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ReadAsync(step.Core + "/endpoints/db", "subsets"))!.ShouldContain("192.0.2.1");
    }

    [RealKubernetesTheory]
    [InlineData("Retain", "PATCH", "", """{"spec":{"replicas":1,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}""", "data-db-1")]
    [InlineData("Retain", "PATCH", "", """{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}""", null)]
    [InlineData("Retain", "PATCH", "/scale", """{"spec":{"replicas":0}}""", null)]
    [InlineData("Retain", "DELETE", "", null, null)]
    [InlineData("Delete", "PATCH", "/scale", """{"spec":{"replicas":1}}""", "data-db-1")]
    [InlineData("Delete", "PATCH", "", """{"spec":{"replicas":1,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}""", "data-db-1")]
    [InlineData("Delete", "PATCH", "", """{"spec":{"ordinals":{"start":1}}}""", "data-db-0")]
    [InlineData("Delete", "PATCH", "/scale", """{"spec":{"replicas":3}}""", null)]
    [InlineData("Delete", "PATCH", "/scale", """{"spec":{"replicas":6}}""", "data-db-5")]
    [InlineData("Delete", "DELETE", "", null, "data-db-0")]
    public async Task Change_StatefulSet_IsRefusedIfItLosesClaims(string policy, string method, string path, string? body, string? lost)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var set = await CreateStatefulSetAsync(step, policy);

        if (lost is null) await step.ChangeAsync(method, set + path, body);
        else (await RefuseAsync(step, method, set + path, body)).ShouldContain("persistentvolumeclaims/" + lost);
    }

    [RealKubernetesFact]
    public async Task Create_StatefulSetThatWouldTakeExistingClaimsWithIt_IsRefused()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var set = await CreateStatefulSetAsync(step, "Delete");
        var copy = $$"""{"metadata":{"name":"db"},"spec":{{await step.ReadAsync(set, "spec")}} }""";
        await step.Cluster.SendAsync(HttpMethod.Delete, set);

        (await RefuseAsync(step, "POST", set[..^"/db".Length], copy)).ShouldContain("the rollback would delete persistentvolumeclaims/data-db-0");
    }

    [RealKubernetesFact]
    public async Task Change_RetentionPolicyWhileScaledDownPodRemains_IsRefused()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var set = await CreateStatefulSetAsync(step, "Retain");
        await CreateAsync(step, step.Core + "/pods", "db-5", PodSpec);

        (await RefuseAsync(step, "PATCH", set, """{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}""")).ShouldContain("data-db-5");
    }

    [RealKubernetesFact]
    public async Task Delete_CredentialCannotListEveryType_IsRefusedOnlyForCustomResources()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var group = step.Namespace + ".example";
        var databases = $"/apis/{group}/v1/namespaces/{step.Namespace}/databases";
        await step.Cluster.CreateAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", $$$"""
            {"metadata":{"name":"databases.{{{group}}}"},"spec":{"group":"{{{group}}}","scope":"Namespaced","names":{"plural":"databases","kind":"Database"},
             "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"} } }]}}
            """);
        await Poller.UntilAsync(async () => (await step.Cluster.SendAsync(HttpMethod.Get, databases)).Status == 200, "the custom resource type");
        await CreateAsync(step, databases, "db", $$"""{"apiVersion":"{{group}}/v1","kind":"Database"}""");
        await CreateAsync(step, step.Core + "/secrets", "login", "{}", await CreateAsync(step, step.ConfigMaps, "owner", "{}"));
        step.Token = await step.Cluster.CreateServiceAccountTokenAsync(step.Namespace, "narrow", $$"""
            [{"apiGroups":["","{{group}}"],"resources":["configmaps","databases"],"verbs":["*"]},
             {"apiGroups":[""],"resources":["secrets"],"verbs":["get","list"]}]
            """);
        await Poller.UntilAsync(async () => (await step.Client.GetAsync(databases, default)).IsSuccess, "the account's permissions");

        (await RefuseAsync(step, "DELETE", databases + "/db")).ShouldContain("the cluster's credential cannot list");
        (await RefuseAsync(step, "DELETE", step.ConfigMaps + "/owner")).ShouldContain("which the cluster's credential cannot create");
        await step.ChangeAsync("DELETE", step.ConfigMaps + "/app");
    }

    [RealKubernetesFact]
    public async Task Delete_Job_IsAllowedOnlyIfMissingOrHelmHook()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var jobs = $"/apis/batch/v1/namespaces/{step.Namespace}/jobs";
        const string job = """{"spec":{"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"a","image":"a"}]}}}}""";
        const string background = """{"propagationPolicy":"Background"}""";
        (await step.SendAsync("DELETE", jobs + "/migrate", background)).StatusCode.ShouldBe(404);
        await CreateAsync(step, jobs, "migrate", job);
        (await RefuseAsync(step, "DELETE", jobs + "/migrate", background)).ShouldContain("would run it again");
        await step.Cluster.PatchAsync(jobs + "/migrate", """{"metadata":{"annotations":{"helm.sh/hook":"pre-upgrade"}}}""");
        await step.ChangeAsync("DELETE", jobs + "/migrate", background);

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ExistsAsync(jobs + "/migrate")).ShouldBeFalse("a rollback must not run the hook again");
    }

    [RealKubernetesFact]
    public async Task Preview_PodsComeAndGo_NamesOnlyLastingDependents()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var web = await step.Cluster.GetAsync(step.Web);
        await CreateAsync(step, step.Core + "/secrets", "login", "{}", web);
        var first = await DescribeAsync(null);
        var replicaSet = await CreateAsync(step, $"/apis/apps/v1/namespaces/{step.Namespace}/replicasets", "web-1",
            new JsonObject { ["spec"] = new JsonObject { ["selector"] = web["spec"]!["selector"]!.DeepClone(), ["template"] = web["spec"]!["template"]!.DeepClone() } }
                .ToJsonString(), web);
        var pod = await CreateAsync(step, step.Core + "/pods", "web-1-abc", PodSpec, replicaSet);
        await CreateAsync(step, step.Core + "/persistentvolumeclaims", "web-1-abc-scratch", ClaimSpec, pod);

        first.ShouldBe($"  (also deletes its replicasets and pods)\n  (also deletes secrets/login in namespace {step.Namespace})\n");
        (await DescribeAsync(null)).ShouldBe(first);
        (await DescribeAsync(Orphan)).ShouldBeEmpty();

        async Task<string> DescribeAsync(string? options)
        {
            var request = KubernetesRequest.Create(HttpMethod.Delete, step.Web, options is null ? null : JsonNode.Parse(options));
            return (await new DependentPreview(step.Client).DescribeDeletionAsync(request, request.Info, default)).Text;
        }
    }

    [RealKubernetesTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rollback_CreatedWorkload_KeepsItsPodsOnlyIfItAdoptedEarlierOnes(bool hasAdopted)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var apps = $"/apis/apps/v1/namespaces/{step.Namespace}";
        var earlier = await CreateAsync(step, apps + "/controllerrevisions", "db-1", """{"revision":1,"data":{}}""");
        // Creation times are in whole seconds.
        await Poller.UntilAsync(async () => !JsonNode.DeepEquals(earlier["metadata"]!["creationTimestamp"],
            (await CreateAsync(step, step.ConfigMaps + "?dryRun=All", "clock", "{}"))["metadata"]!["creationTimestamp"]), "the next second");
        await step.ChangeAsync("POST", apps + "/statefulsets", $$"""
            {"metadata":{"name":"db"},"spec":{"selector":{"matchLabels":{"app":"db"} },
             "template":{"metadata":{"labels":{"app":"db"} },{{PodSpec[1..]}} } }
            """);
        var set = await step.Cluster.GetAsync(apps + "/statefulsets/db");
        await CreateAsync(step, apps + "/controllerrevisions", "db-2", """{"revision":2,"data":{}}""", set);
        var adoption = new JsonObject { ["metadata"] = new JsonObject { ["ownerReferences"] = hasAdopted ? ReferTo(set) : [] } };
        await step.Cluster.PatchAsync(apps + "/controllerrevisions/db-1", adoption.ToJsonString());

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        // Without a garbage collector, an orphaning deletion stays pending.
        (await step.ExistsAsync(apps + "/statefulsets/db")).ShouldBe(hasAdopted);
        if (hasAdopted)
            (await step.ReadAsync(apps + "/statefulsets/db", "metadata", "finalizers")).ShouldBe("""["orphan"]""");
    }

    [RealKubernetesFact]
    public async Task Rollback_CreatedObjectsThatCanHoldData_AreKeptAndListed()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var claims = step.Core + "/persistentvolumeclaims";
        await step.ChangeAsync("POST", "/api/v1/namespaces", $$"""{"metadata":{"name":"{{step.Namespace}}-new"} }""");
        await step.ChangeAsync("POST", claims, $$"""{"metadata":{"name":"uploads"},{{ClaimSpec[1..]}}""");
        await step.ChangeAsync("POST", step.ConfigMaps, """{"metadata":{"name":"owner"}}""");
        await step.ChangeAsync("POST", step.ConfigMaps, """{"metadata":{"name":"plain"}}""");
        await CreateAsync(step, claims, "owned", ClaimSpec, await step.Cluster.GetAsync(step.ConfigMaps + "/owner"));

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        step.Output.ReplaceLineEndings(" ")
            .ShouldMention("deleted configmaps/plain ... kept configmaps/owner ... kept persistentvolumeclaims/uploads ... kept namespaces");
        foreach (var path in (string[])[$"/api/v1/namespaces/{step.Namespace}-new", claims + "/uploads", step.ConfigMaps + "/owner"])
            (await step.ReadAsync(path, "metadata"))!.ShouldNotContain("deletionTimestamp");
    }

    [RealKubernetesFact]
    public async Task Rollback_ScaleUpWhoseNewClaimWouldBeDeleted_IsLeftToAnOperator()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var set = await CreateStatefulSetAsync(step, "Delete");
        await step.ChangeAsync("PATCH", set + "/scale", """{"spec":{"replicas":3}}""");
        await CreateAsync(step, step.Core + "/persistentvolumeclaims", "data-db-2", ClaimSpec);

        (await step.RollBackAsync()).ShouldNotBeNull().ShouldContain("persistentvolumeclaims/data-db-2");
        (await step.ReadAsync(set, "spec", "replicas")).ShouldBe("3");

        await step.Cluster.PatchAsync(set, """{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}""");
        (await step.RollBackAsync()).ShouldBeNull(step.Output);
        (await step.ReadAsync(set, "spec", "replicas")).ShouldBe("2");
    }

    private static async Task<string> RefuseAsync(RollbackTestStep step, string method, string path, string? body = null) =>
        (await Should.ThrowAsync<KubernetesRefusalException>(() => step.SendAsync(method, path, body))).Message;

    /// <summary>Creates a StatefulSet with two replicas. The claim of replica 5 is left over, and another set has a similar claim.</summary>
    private static async Task<string> CreateStatefulSetAsync(RollbackTestStep step, string policy)
    {
        var sets = $"/apis/apps/v1/namespaces/{step.Namespace}/statefulsets";
        await CreateAsync(step, sets, "db", $$$"""
            {"spec":{"replicas":2,"selector":{"matchLabels":{"app":"db"}},
             "persistentVolumeClaimRetentionPolicy":{"whenDeleted":"{{{policy}}}","whenScaled":"{{{policy}}}"},
             "volumeClaimTemplates":[{"metadata":{"name":"data"},{{{ClaimSpec[1..]}}}],
             "template":{"metadata":{"labels":{"app":"db"}},"spec":{"containers":[{"name":"db","image":"db:1"}]} } } }
            """);
        foreach (var name in (string[])["data-db-0", "data-db-1", "data-db-5", "data-db-other-2"])
            await CreateAsync(step, step.Core + "/persistentvolumeclaims", name, ClaimSpec);
        return sets + "/db";
    }

    private static Task<JsonNode> CreateAsync(RollbackTestStep step, string collection, string name, string json, params JsonNode[] owners)
    {
        var item = JsonNode.Parse(json)!;
        item["metadata"] = new JsonObject { ["name"] = name, ["ownerReferences"] = ReferTo(owners) };
        return step.Cluster.CreateAsync(collection, item.ToJsonString());
    }

    private static JsonArray ReferTo(params JsonNode[] owners) => [.. owners.Select(owner => new JsonObject
    {
        ["apiVersion"] = $"{owner["apiVersion"]}",
        ["kind"] = $"{owner["kind"]}",
        ["name"] = $"{owner["metadata"]!["name"]}",
        ["uid"] = $"{owner["metadata"]!["uid"]}",
        ["controller"] = owners.Length == 1,
    })];
}
