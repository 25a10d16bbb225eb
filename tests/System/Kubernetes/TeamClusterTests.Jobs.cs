using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

// Jobs whose lines depend on each other, or on what others have done.
public sealed partial class TeamClusterTests
{
    private const string StatefulSet = """
        {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: queue}, spec: {selector: {matchLabels: {app: queue}},
         template: {metadata: {labels: {app: queue}}, spec: {containers: [{name: queue, image: "queue:1"}]}},
         volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
        """;

    [RealKubernetesFact]
    public async Task RecreatedStatefulSet_ShowsBothVersions_AndItsUndoKeepsPodsAndVolumes()
    {
        var name = await PrepareAsync();
        await fixture.Cluster.StartControllerManagerAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder, "sts.yaml"), StatefulSet);
        await fixture.RunBashAsync(_folder, $"kubectl -n {name} apply -f sts.yaml; kubectl -n {name} wait pod/queue-0 --for=create");
        var listIds = $"kubectl -n {name} get pod/queue-0 pvc/data-queue-0 -o jsonpath='{{..metadata.uid}} {{..deletionTimestamp}}'";
        var ids = await fixture.RunBashAsync(_folder, listIds);

        var job = await fixture.RunShellAsync(_folder, $"""
            kubens {name}
            kubectl delete sts queue --cascade=orphan
            kubectl get sts queue -o yaml > live.yaml
            sed -i s/1Gi/7Gi/ live.yaml
            kubectl apply -f live.yaml
            :submit
            :undo
            """);

        job.ExitCode.ShouldBe(0);
        job.Output.ShouldContain("live.yaml has the state from before the queued changes");
        job.Reviews[0].ShouldMatch(@"(?s)- +storage: ""?1Gi.*\+ +storage: ""?7Gi");
        job.Reviews[0].ShouldNotContain("Forbidden");
        job.Reviews[1].ShouldContain("recreate statefulsets.apps/queue");
        (await fixture.RunBashAsync(_folder, $"kubectl -n {name} get sts queue -o jsonpath='{{..requests.storage}}'")).ShouldBe("1Gi");
        (await fixture.RunBashAsync(_folder, listIds)).ShouldBe(ids);
    }

    [RealKubernetesFact]
    public async Task TypedFolder_RunsItsWholeScriptOnTheCluster_UnderOneApproval()
    {
        var name = await PrepareAsync();
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "ops")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "mode"), "fast");
        await File.WriteAllTextAsync(
            Path.Combine(folder, "release.sh"),
            "set -eu\nkubectl -n \"$1\" create configmap scripted --from-file=mode\nkubectl -n \"$1\" label configmap scripted released=yes\n");
        var ticket = $"OPS-{name}";

        var job = await fixture.RunJobAsync(ticket, ["do", "prod-eu", "-n", "-t", ticket, "--folder", "ops", "--", "sh", "release.sh", name], _folder);

        job.ExitCode.ShouldBe(0, job.Output);
        job.Reviews.ShouldHaveSingleItem().ShouldContain("label configmap scripted");
        (await fixture.RunBashAsync(_folder, $"kubectl -n {name} get configmap -l released=yes -o jsonpath='{{..data.mode}}'")).ShouldBe("fast");
    }

    [RealKubernetesFact]
    public async Task FirstChange_IsInvalid_IsRefusedBeforeAnyoneIsAsked()
    {
        var name = await PrepareAsync();

        var job = await fixture.RunShellAsync(_folder, $"kubens {name}\nkubectl create configmap Bad_Name\nkubectl apply -f new.yaml\n:submit");

        job.Output.ShouldContain("no approval was requested, because the API server rejects");
        job.Reviews.ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task HelmUpgrade_AfterChangeByHand_NamesItAndForcesOnlyOnRequest()
    {
        var name = await PrepareAsync();
        await fixture.RunBashAsync(_folder, $"helm install app ./chart -n {name} --set size=1");
        await SetSizeAsync("5");
        var upgrade = $"helm upgrade app ./chart -n {name} -f values.yaml";

        var refused = await fixture.RunShellAsync(_folder, $"{upgrade}\n:submit");
        var forced = await fixture.RunShellAsync(_folder, $"{upgrade} --force-conflicts\n:submit");
        await SetSizeAsync("6");
        var undone = await fixture.RunJobAsync(forced.Ticket, ["run", "undo", "--all", forced.Ticket, "--watch"], _folder);

        refused.Reviews.ShouldBeEmpty();
        refused.Output.ShouldContain("add --force-conflicts");
        forced.Reviews.ShouldHaveSingleItem().ShouldContain("Helm's rollback brings back the release's values");
        undone.Reviews.ShouldHaveSingleItem().ShouldContain($"helm rollback app 1 --namespace {name} --force-conflicts");
        (await ReadStateAsync(name)).ShouldContain("\"size\":\"1\"");

        Task SetSizeAsync(string size) =>
            fixture.Cluster.PatchAsync($"/api/v1/namespaces/{name}/configmaps/app", $$$"""{"data":{"size":"{{{size}}}"}}""");
    }

    [RealKubernetesFact]
    public async Task Undo_AnotherRunHasUndoneOtherObjects_StillOffersItsConflict()
    {
        var name = await PrepareAsync();
        var older = await fixture.RunShellAsync(_folder, $"kubectl -n {name} scale deployment web --replicas=3\n:submit");
        var newer = await fixture.RunShellAsync(_folder, $"kubectl -n {name} apply -f new.yaml\n:submit");
        await fixture.RunJobAsync(older.Ticket, ["run", "undo", "--all", older.Ticket, "--watch"], _folder);
        await fixture.Cluster.PatchAsync($"/api/v1/namespaces/{name}/configmaps/settings", """{"data":{"mode":"theirs"}}""");

        var undo = await fixture.RunJobAsync(newer.Ticket, ["run", "undo", "--all", newer.Ticket, "--watch"], _folder);

        undo.Reviews.ShouldHaveSingleItem().ShouldContain("Approving restores it anyway");
        (await ReadStateAsync(name)).ShouldContain("\"mode\":\"slow\"");
    }

    [RealKubernetesTheory]
    [InlineData("kubectl apply -f new.yaml", true)]
    [NightlyData("helm install app ./chart", true)]
    [InlineData("kubectl create priorityclass urgent --value=5", false)]
    public async Task Lock_CoversWhatTheDryRunTouched_AlsoForTheUndo(string line, bool isInNamespace)
    {
        var name = await PrepareAsync();

        var job = await fixture.RunShellAsync(_folder, $"kubens {name}\n{line}\n:submit\n:undo");

        job.ExitCode.ShouldBe(0);
        using var client = fixture.Installation.CreateClient("operator");
        var runs = (await client.GetFromJsonAsync<JsonNode>($"/api/v1/executions?ticket_id={job.Ticket}"))!["items"]!.AsArray();
        runs.Count.ShouldBe(2);
        foreach (var run in runs)
        {
            var events = (await client.GetFromJsonAsync<JsonNode>($"/api/v1/executions/{run!["session_id"]}/events?limit=200"))!["events"]!;
            var locks = events.AsArray().Where(item => $"{item!["event"]}" == "policy.decided")
                .SelectMany(item => item!["payload"]!["targets"]?.AsArray() ?? []).Select(target => $"{target}");
            locks.Distinct().ShouldBe([isInNamespace ? $"kube:prod-eu/{name}" : "kube:prod-eu"]);
        }
    }

    [RealKubernetesFact]
    public async Task Secret_SavedToAFile_IsExactAndAppearsNowhereElse()
    {
        var name = await PrepareAsync();

        var job = await fixture.RunShellAsync(
            _folder, $"kubectl -n {name} get secret db -o jsonpath='{{.data.password}}' | base64 -d > old.txt\nkubectl -n {name} get secret db -o yaml");

        (await File.ReadAllTextAsync(Path.Combine(_folder, "old.txt"))).ShouldBe("first-Pa55word");
        job.Reviews[0].ShouldContain("with its secrets unmasked");
        job.Reviews[1].ShouldContain("read-only");
        (job.Output + string.Concat(job.Reviews)).ShouldNotMatch("Pa55word|Zmlyc3Qt");
    }

    [RealKubernetesFact]
    public async Task DeletePods_BehindXargs_NamesThemAndNeedsOneApproverOnlyIfAllHaveEnded()
    {
        var name = await PrepareAsync();
        foreach (var pod in new[] { "dead", "alive", "reborn" })
            await fixture.RunBashAsync(_folder, $"kubectl -n {name} run {pod} --image=web:1 --labels=batch={pod}");
        foreach (var pod in new[] { "dead", "reborn" })
            await fixture.Cluster.PatchAsync($"/api/v1/namespaces/{name}/pods/{pod}/status", """{"status":{"phase":"Failed"}}""");
        string Delete(string pod) => $"kubens {name}\nkubectl get pods -l batch={pod} -o name | xargs kubectl delete\n:submit";

        var ended = await fixture.RunShellAsync(_folder, Delete("dead"));
        var running = await fixture.RunShellAsync(_folder, Delete("alive"));
        var replaced = await fixture.RunShellAsync(_folder, Delete("reborn"), whileWaiting: () => fixture.RunBashAsync(
            _folder, $"kubectl -n {name} delete pod reborn; kubectl -n {name} run reborn --image=web:1 --labels=batch=reborn"));

        ended.Reviews.ShouldHaveSingleItem().ShouldContain("delete pods/dead");
        ended.Reviews[0].ShouldNotContain("2 of approver");
        running.Reviews.ShouldHaveSingleItem().ShouldContain("2 of approver");
        replaced.Output.ShouldContain("one approval covers only the deletion of pods that have ended");
        (await fixture.RunBashAsync(_folder, $"kubectl -n {name} get pods -l batch -o name")).Trim().ShouldBe("pod/reborn");
    }

    [RealKubernetesFact]
    public async Task DeleteDefinition_CountsItsObjectsInAllNamespaces()
    {
        var name = await PrepareAsync();
        await fixture.RunBashAsync(_folder, $$$"""
            kubectl apply -f - <<'EOF'
            {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: tools.{{{name}}}.example},
             spec: {group: {{{name}}}.example, scope: Namespaced, names: {plural: tools, kind: Tool},
                    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object} } }] } }
            EOF
            kubectl wait crd/tools.{{{name}}}.example --for=condition=Established
            for space in default {{{name}}}; do
              echo '{apiVersion: {{{name}}}.example/v1, kind: Tool, metadata: {name: saw} }' | kubectl create -n $space -f -
            done
            """);

        var job = await fixture.RunShellAsync(_folder, $"kubectl delete crd tools.{name}.example\n:submit");

        job.Reviews.ShouldHaveSingleItem().ShouldContain($"also deletes 2 objects of this type: default/saw, {name}/saw");
    }

    [RealKubernetesFact]
    public async Task Debug_IsRefusedFirst_UntilTheShippedRoleAllowsIt()
    {
        var name = await PrepareAsync();
        var token = await fixture.Cluster.CreateServiceAccountTokenAsync(
            name, "debugger", """[{"apiGroups":[""],"resources":["pods"],"verbs":["get","list","watch"]}]""");
        var kubeconfig = Path.Combine(_folder, "debugger.conf");
        await File.WriteAllTextAsync(kubeconfig, fixture.Cluster.CreateKubeconfig(token));
        await fixture.RunCliAsync("kube", "add", "debugged", "--kubeconfig", kubeconfig, "--environment", "prod");
        await fixture.RunBashAsync(_folder, $"kubectl -n {name} run app --image=web:1");
        var lines = $"kubectl -n {name} debug app --image=tools:1 --profile=general -- tcpdump -c 1\n:submit";

        var refused = await fixture.RunShellAsync(_folder, lines, "debugged");
        var manifest = await fixture.RunCliAsync(
            "kube", "rbac", "--namespace", name, "--service-account", $"{name}/debugger", "--allow", "debug,webhooks,tools.example.com");
        await File.WriteAllTextAsync(Path.Combine(_folder, "rbac.yaml"), manifest);
        await fixture.RunBashAsync(_folder, "awk -v RS='---\\n' '/cavra-allow/ { printf \"---\\n%s\", $0 }' rbac.yaml | kubectl apply -f -");
        var allowed = await fixture.RunShellAsync(_folder, lines, "debugged");

        refused.Reviews.ShouldBeEmpty();
        refused.Output.ShouldContain("RBAC rules do not let Cavra");
        allowed.ExitCode.ShouldBe(0);
        await fixture.RunBashAsync(_folder, $"kubectl --kubeconfig debugger.conf auth can-i delete validatingwebhookconfigurations");
    }
}
