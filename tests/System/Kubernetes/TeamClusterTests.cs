using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

/// <summary>Works in prod under the <c>team</c> preset, with a real server, worker and API server. Plain kubectl and Helm are the oracle.</summary>
public sealed partial class TeamClusterTests(TeamClusterFixture fixture) : IClassFixture<TeamClusterFixture>, IDisposable
{
    private const string Setup = """
        mkdir -p base overlay chart/templates
        kubectl create configmap settings --from-literal=mode=slow --dry-run=client -o yaml >base/settings.yaml
        kubectl -n $NS apply -f base/settings.yaml
        kubectl -n $NS create deployment web --image=web:1 --replicas=2
        kubectl -n $NS create secret generic db --from-literal=password=first-Pa55word --save-config
        kubectl -n $NS create cronjob report --image=web:1 --schedule='0 0 1 1 *'
        sed s/slow/file/ base/settings.yaml >new.yaml
        echo 'resources: [settings.yaml]' >base/kustomization.yaml
        echo '{resources: [../base], labels: [{pairs: {tier: web}}]}' >overlay/kustomization.yaml
        echo '{apiVersion: v2, name: app, version: 1.0.0}' >chart/Chart.yaml
        echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}"}, data: {size: "{{ .Values.size }}"}}' \
          >chart/templates/map.yaml
        echo 'size: 9' >values.yaml
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [RealKubernetesTheory]
    [NightlyData("kubectl apply -f new.yaml\nkubectl scale deployment web --replicas=3", @"(?s)- +mode: slow.*\+ +mode: file")]
    [InlineData("kubectl apply -k overlay\nkubectl create job now --from=cronjob/report", @"(?s)\+ +tier: web.*no undo takes back the work of a job")]
    [NightlyData("TAG=2\nkubectl set image deployment/web web=web:$TAG\nkubectl delete configmap settings",
        @"(?s)\+ +image: web:2.*delete configmaps")]
    [NightlyData("""
        kubectl create secret generic db --from-literal=password="$(echo second-Pa55word)" --dry-run=client -o yaml | kubectl apply -f -
        """, "update secrets/db")]
    [InlineData("""
        PW=$(echo 'third*Pa55word')
        printf %s "$PW" | kubectl create secret generic piped --from-file=key=/dev/stdin
        kubectl patch secret db -p "{\"data\":{\"dsn\":\"$(printf %s "$PW" | base64)\"}}"
        """, "create secrets/piped")]
    [InlineData("""
        kubectl create configmap more --from-file=values.yaml --dry-run=client -o yaml > more.yaml && sed -i s/size/count/ more.yaml
        kubectl apply -f more.yaml,new.yaml
        """, "count: 9")]
    public async Task TypedChanges_OneApproval_MatchPlainKubectlAndCanBeUndone(string lines, string expectedReview)
    {
        var name = await PrepareAsync();
        var plain = await PrepareAsync();
        var before = await ReadStateAsync(name);
        await fixture.RunBashAsync(_folder, $"kubectl() {{ command kubectl -n {plain} \"$@\"; }}\n{lines}");
        File.Delete(Path.Combine(_folder, "more.yaml"));
        var states = new List<string>();

        var job = await fixture.RunShellAsync(
            _folder, $"kubens {name}\n{lines}\n:submit\n:undo", whileWaiting: async () => states.Add(await ReadStateAsync(name)));

        job.ExitCode.ShouldBe(0);
        states.ShouldBe([before, await ReadStateAsync(plain)]);
        states[1].ShouldNotBe(before);
        (await ReadStateAsync(name)).ShouldBe(before);
        job.Reviews[0].ShouldMatch(expectedReview);
        job.Reviews[0].ShouldContain("on request, from the saved objects");
        string.Concat(job.Reviews).ShouldNotMatch("Pa55word|c2Vjb25k|Zmlyc3Qt|dGhpcmQq");
    }

    [RealKubernetesFact]
    public async Task HelmUpgrade_WithLocalChart_ShowsItsDiffAndIsUndoneByHelm()
    {
        var name = await PrepareAsync();
        await fixture.RunBashAsync(_folder, $"for app in app canary; do helm install $app ./chart -n {name} --set size=1; done");

        var job = await fixture.RunShellAsync(
            _folder, $"helm upgrade app ./chart -n {name} -f values.yaml --wait && helm uninstall canary -n {name}\n:submit\n:undo");

        job.ExitCode.ShouldBe(0);
        job.Reviews.Length.ShouldBe(2);
        job.Reviews[0].ShouldMatch("""(?s)- +size: "1".*\+ +size: "9""");
        job.Reviews[1].ShouldContain($"helm rollback app 1 --namespace {name}");
        (await fixture.RunBashAsync(_folder, $"helm history app -n {name} | tail -n 1")).ShouldMatch("^3.*deployed.*Rollback to 1");
        (await ReadStateAsync(name)).ShouldMatch("(?s)app .*\"size\":\"1\".*canary ");
    }

    [RealKubernetesTheory]
    [InlineData("other", 0, "fast")]
    [InlineData("mode", 1, "theirs")]
    public async Task Edit_SomebodyWritesMeanwhile_FailsOnlyForTheSameField(string field, int exitCode, string mode)
    {
        var name = await PrepareAsync();
        var path = $"/api/v1/namespaces/{name}/configmaps/settings";

        var job = await fixture.RunShellAsync(_folder, $"kubectl -n {name} edit configmap settings\n:submit",
            whileWaiting: () => fixture.Cluster.PatchAsync(path, $$$"""{"data":{"{{{field}}}":"theirs"}}"""));

        job.ExitCode.ShouldBe(exitCode);
        var data = (await fixture.Cluster.GetAsync(path))["data"]!;
        data["mode"]!.ToString().ShouldBe(mode);
        data[field]!.ToString().ShouldBe("theirs");
    }

    [RealKubernetesTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undo_CreatedVolumeClaim_IsKeptUnlessSelected(bool isSelected)
    {
        var name = await PrepareAsync();
        await File.AppendAllTextAsync(Path.Combine(_folder, "new.yaml"), """
            ---
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
             spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
            """);
        var before = await ReadStateAsync(name);

        var job = await fixture.RunShellAsync(_folder, $"kubectl -n {name} apply -f new.yaml\n:submit");
        var offer = await fixture.PostAsync("/api/v1/executions/undo/preview", new { ticket_id = job.Ticket });
        var kept = offer["not_undone"]!.AsArray().ShouldHaveSingleItem()!["selection_id"]!.ToString();

        string[] selected = isSelected ? [kept] : [];
        var undo = await fixture.PostAsync("/api/v1/executions/undo", new { ticket_id = job.Ticket, also_undo = selected });
        var undone = await fixture.RunJobAsync(job.Ticket, ["run", "watch", $"{undo["session_id"]}"], _folder);

        job.Reviews[0].ShouldContain("an undo keeps it");
        undone.Reviews.ShouldHaveSingleItem().ShouldContain($"{(isSelected ? "delete" : "keep")} persistentvolumeclaims/data");
        (await HasClaimAsync()).ShouldBe(!isSelected);
        (await ReadStateAsync(name)).ShouldBe(before);

        async Task<bool> HasClaimAsync() => (await fixture.Cluster.GetAsync($"/api/v1/namespaces/{name}/persistentvolumeclaims"))["items"]!
            .AsArray().Any(claim => claim!["metadata"]!["deletionTimestamp"] is null);
    }

    [RealKubernetesFact]
    public async Task DeletePod_NeedsOneApproverOnlyWhileAnotherReplicaIsReady()
    {
        var name = await PrepareAsync();
        await fixture.Cluster.StartControllerManagerAsync();
        var path = $"/api/v1/namespaces/{name}/pods";
        var list = await Poller.ReadUntilAsync(() => fixture.Cluster.GetAsync(path), found => found["items"]!.AsArray().Count == 2);
        var pods = list["items"]!.AsArray().Select(pod => pod!["metadata"]!["name"]!.ToString()).ToList();
        await fixture.Cluster.PatchAsync($"{path}/{pods[1]}/status", """{"status":{"conditions":[{"type":"Ready","status":"True"}]}}""");

        var job = await fixture.RunShellAsync(_folder, string.Concat(pods.Select(pod => $"kubectl -n {name} delete pod {pod}\n:submit\n")));

        job.ExitCode.ShouldBe(0);
        job.Reviews.Select(review => review.Contains("2 of approver", StringComparison.Ordinal)).ShouldBe([false, true]);
    }

    [RealKubernetesFact]
    public async Task Change_CannotWork_IsRefusedBeforeAnyoneIsAsked()
    {
        var name = await PrepareAsync();
        var token = await fixture.Cluster.CreateServiceAccountTokenAsync(
            name, "viewer", """[{"apiGroups":["*"],"resources":["pods","deployments","deployments/scale"],"verbs":["get"]}]""");
        var kubeconfig = Path.Combine(_folder, "viewer.conf");
        await File.WriteAllTextAsync(kubeconfig, fixture.Cluster.CreateKubeconfig(token));
        await fixture.RunCliAsync("kube", "add", "viewed", "--kubeconfig", kubeconfig, "--environment", "prod");
        var refusals = new Dictionary<string, string>
        {
            ["scale deployment web --replicas=3"] = "RBAC rules do not let Cavra",
            ["exec deploy/web -- touch /tmp/reload"] = "do not let Cavra create pods/exec",
            ["exec deploy/web -- df -h"] = "do not let Cavra create pods/exec",
            ["apply -f missing.yaml"] = "missing.yaml does not exist",
            ["delete cm settings >deleted.txt 2>errors.txt"] = "the file would stay on the worker",
            ["exec -it deploy/web -- sh"] = "kubectl exec POD -- COMMAND",
        };

        foreach (var (arguments, expected) in refusals)
        {
            var job = await fixture.RunShellAsync(_folder, $"kubectl -n {name} {arguments}\n:submit", "viewed");

            job.ExitCode.ShouldNotBe(0);
            job.Output.ShouldContain(expected);
            job.Reviews.ShouldBeEmpty();
        }
    }

    [RealKubernetesTheory]
    [InlineData("get")]
    [InlineData("apply")]
    public async Task LocalFile_NestedWithoutEnd_IsRefusedBeforeAnyoneIsAsked(string verb)
    {
        fixture.SkipUnlessProdCanRun();
        await File.WriteAllTextAsync(Path.Combine(_folder, "deep.yaml"), $"kind: Secret\na: {new string('[', 200_000)}{new string(']', 200_000)}");

        var job = await fixture.RunShellAsync(_folder, $"kubectl {verb} -f deep.yaml\n:submit");

        job.Output.ShouldContain("nested deeper than 256 levels");
        job.Reviews.ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task Exec_RoleNamesOnePod_IsSentForApproval()
    {
        var name = await PrepareAsync();
        var token = await fixture.Cluster.CreateServiceAccountTokenAsync(
            name, "single", """[{"apiGroups":[""],"resources":["pods","pods/exec"],"resourceNames":["db-0"],"verbs":["get","create"]}]""");
        var kubeconfig = Path.Combine(_folder, "single.conf");
        await File.WriteAllTextAsync(kubeconfig, fixture.Cluster.CreateKubeconfig(token));
        await fixture.RunCliAsync("kube", "add", "single", "--kubeconfig", kubeconfig, "--environment", "prod");

        var job = await fixture.RunShellAsync(_folder, $"kubectl -n {name} exec db-0 -- touch /tmp/reload\n:submit", "single");

        job.Reviews.ShouldHaveSingleItem().ShouldNotContain("Estimate");
    }

    [RealKubernetesFact]
    public async Task TaskGuide_Typed_PrintsWhatThePageShows()
    {
        fixture.SkipUnlessProdCanRun();
        await fixture.RunBashAsync(_folder, """
            kubectl create namespace shop
            kubectl -n shop create configmap api-config --from-literal=POOL_SIZE=2 --from-literal=LOG_LEVEL=info
            kubectl -n shop create deployment api --image=registry.example/api:2.3 --replicas=2
            """);
        var scripts = Path.Combine(WorkingCopy.Root, "tests/System/Guides/Tasks");
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");

        await SetupProgramRunner.RunAsync(scripts, "python3", "-B", "follow.py", cli, fixture.Installation.Data.Root, "kubernetes-incidents");

        (await ReadStateAsync("shop")).ShouldContain("\"POOL_SIZE\":\"2\"");
        (await fixture.Cluster.RunKubectlAsync(["-n", "shop", "get", "hpa", "-o", "name"])).ShouldContain("/api");
    }

    private async Task<string> PrepareAsync()
    {
        fixture.SkipUnlessProdCanRun();
        var name = await fixture.Cluster.CreateNamespaceAsync();
        await fixture.RunBashAsync(_folder, $"NS={name}\n{Setup}");
        return name;
    }

    /// <summary>Returns what users have set in the namespace's objects, without what the control plane generates.</summary>
    private async Task<string> ReadStateAsync(string name)
    {
        var lines = new List<string>();
        foreach (var collection in new[] { "/api/v1/*/configmaps", "/api/v1/*/secrets", "/apis/apps/v1/*/deployments", "/apis/batch/v1/*/jobs" })
        {
            var list = await fixture.Cluster.GetAsync(collection.Replace("*", "namespaces/" + name, StringComparison.Ordinal));
            foreach (var item in list["items"]!.AsArray().OfType<JsonObject>().Where(item => item["metadata"]!["deletionTimestamp"] is null))
            {
                var metadata = item["metadata"]!;
                var content = collection.EndsWith("jobs", StringComparison.Ordinal) ? null : item["spec"] ?? item["data"];
                if (metadata["name"]!.ToString() != "kube-root-ca.crt")
                    lines.Add($"{metadata["name"]} {metadata["labels"]?["tier"]} {content?.ToJsonString()}");
            }
        }

        return string.Join('\n', lines);
    }
}
