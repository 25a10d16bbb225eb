using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Kubernetes.Proxy.KubernetesAccessMode;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Runs unmodified kubectl and Helm in a real sandbox, through the proxy, against a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class KubernetesStepTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    internal const string WriteChart = """
        mkdir -p /tmp/chart/templates; echo '{apiVersion: v2, name: app, version: 1.0.0}' >/tmp/chart/Chart.yaml
        printf 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: app\ndata:\n  size: "{{ .Values.size }}"\n' >/tmp/chart/templates/map.yaml

        """;

    private static readonly Poller Poller = new(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(100));

    [RealKubernetesFact]
    public async Task ReadOnlyStep_Reads_SucceedWithoutTheTokenInTheSandbox()
    {
        var space = await KubernetesTestNamespace.CreateAsync();

        var run = await space.RunAsync(sandbox, ReadOnly, $"""
            kubectl get deployments -o name; kubectl auth can-i list pods
            cat $KUBECONFIG; env; find /run /work -type f ! -path '/run/cavra/bin/*' -exec cat {"{}"} +
            if bash -c 'echo >/dev/tcp/127.0.0.1/{space.Cluster.Address.Port}'; then echo reached the API server directly; fi
            """);

        run.ShouldSucceed().Output.ShouldStartWith("deployment.apps/web\nyes\n");
        run.Output.ShouldNotContain(space.Cluster.AdminToken);
        run.Output.ShouldNotContain("directly");
        run.Requests.ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task StrictestSystemCallFilter_Kubectl_ReachesTheProxy()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var strictest = SandboxProfile.FindByName("prod-critical")!;
        // The machine may lack AppArmor, so take only the profile's filter and its ban on network targets.
        var profile = SandboxProfile.FindByName("dev-flex")! with { Seccomp = strictest.Seccomp, Required = [SandboxControlNames.Namespaces] };

        var run = await KubernetesTestNamespace.RunAsync(sandbox, space.CreateStep(sandbox, ReadOnly, "kubectl get secrets,configmaps") with { Profile = profile });

        run.Output.ShouldContain("settings");
        run.Error.ShouldMention("read-only ... read Secrets");
    }

    [RealKubernetesFact]
    public async Task ReadOnlyStep_Write_IsRefusedButDryRunsWork()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await space.CreatePodAsync("worker");
        var before = await space.ReadVersionsAsync();

        var run = await space.RunAsync(sandbox, ReadOnly, """
            echo '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"settings"},"data":{"mode":"fast"}}' | kubectl diff -f - || [ $? = 1 ]
            kubectl delete pod worker --dry-run=server
            kubectl scale deployment web --replicas=5
            """);

        run.Output.ShouldContain("+  mode: fast");
        run.Output.ShouldContain("(server dry run)");
        run.Result.Outcome.ShouldBe(StepOutcome.Failed);
        run.Result.Detail.ShouldMention($"read-only ... patch deployments.apps/web/scale ... {space.Name}");
        (await space.ReadVersionsAsync()).ShouldBe(before);
    }

    [RealKubernetesFact]
    public async Task ImpersonatingStep_Changes_AreInTheAuditLogAndTheRun()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var token = await space.Cluster.CreateServiceAccountTokenAsync(space.Name, "cavra", """
            [{"apiGroups":[""],"resources":["users"],"verbs":["impersonate"]},
             {"apiGroups":[""],"resources":["groups"],"resourceNames":["cavra:runs"],"verbs":["impersonate"]},
             {"apiGroups":["authentication.k8s.io"],"resources":["userextras/cavra-run","userextras/cavra-ticket"],"verbs":["impersonate"]}]
            """);
        await space.Cluster.CreateAsync($"/apis/rbac.authorization.k8s.io/v1/namespaces/{space.Name}/rolebindings",
            """{"metadata":{"name":"runs"},"roleRef":{"kind":"ClusterRole","name":"cluster-admin"},"subjects":[{"kind":"Group","name":"cavra:runs"}]}""");

        var run = await space.RunAsync(sandbox, ReadWrite, """
            kubectl scale deployment web --replicas=3; kubectl create configmap new; kubectl delete configmap settings
            kubectl --as=system:admin get pods || kubectl get nodes
            """, space.CreateAccess(space.Planned with { Impersonate = true }, token));

        run.Error.ShouldMention("cannot impersonate");
        run.Error.ShouldContain("nodes is forbidden: User \"cavra:alice@example.com\" cannot list resource");
        run.Requests.Select(request => $"{request.Verb} {request.Resource}/{request.Name} {request.StatusCode}").ShouldBe([
            "patch deployments.apps/web ", "patch deployments.apps/web 200", "create configmaps/ ", "create configmaps/new 201",
            "delete configmaps/settings ", "delete configmaps/settings 200",
        ]);
        var ids = run.Requests.Select(request => request.AuditId).Distinct().ToList();
        var events = await Poller.ReadUntilAsync(
            () => Task.FromResult(space.Cluster.ReadAuditEvents().Where(e => ids.Contains((string)e["auditID"]!)).ToList()), found => found.Count == 3);
        foreach (var entry in events)
        {
            entry["impersonatedUser"]!.ToJsonString().ShouldBe(
                """{"username":"cavra:alice@example.com","groups":["cavra:runs","system:authenticated"],"extra":{"cavra-run":["42"],"cavra-ticket":["OPS-7"]}}""");
            ((string)entry["userAgent"]!).ShouldEndWith(" cavra (run 42; ticket OPS-7; user alice@example.com)");
        }
    }

    [RealKubernetesFact]
    public async Task Helm_InstallThenList_NeedsTheClusterSettingWhenReadOnly()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var withSetting = space.CreateAccess(space.Planned with { AllowHelmSecrets = true });

        (await space.RunAsync(sandbox, ReadWrite, WriteChart + "helm install app /tmp/chart --set size=1")).ShouldSucceed();
        (await space.RunAsync(sandbox, ReadOnly, "helm list")).Error.ShouldContain("Helm stores its releases in Secrets");
        (await space.RunAsync(sandbox, ReadOnly, "helm list -q", withSetting)).ShouldSucceed().Output.ShouldBe("app\n");
        var before = await space.ReadVersionsAsync();
        var preview = await space.RunAsync(sandbox, Preview, WriteChart + "helm upgrade app /tmp/chart --set size=2", withSetting);

        preview.ShouldSucceed().Output.ShouldStartWith($"update configmaps/app in namespace {space.Name}\n  data:\n-   size: \"1\"\n+   size: \"2\"\n");
        preview.Output.ShouldContain("(Helm's record of the release; not shown)");
        (await space.ReadVersionsAsync()).ShouldBe(before);
        (await space.RunAsync(sandbox, ReadWrite, "helm uninstall app")).ShouldSucceed();
        (await space.Cluster.SendAsync(HttpMethod.Get, space.CorePath + "/configmaps/app")).Status.ShouldBe(404);
    }

    [RealKubernetesFact]
    public async Task ExecAndFollowedLog_ThroughTheRealApiServer_Stream()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await using var kubelet = await ClusterPeerStandIn.StartAsync();
        await space.Cluster.CreateAsync("/api/v1/nodes", $$"""
            {"metadata":{"name":"{{space.Name}}"},
             "status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":{{kubelet.Address.Port}} } } } }
            """);
        await space.CreatePodAsync("worker", space.Name);
        var observer = new RecordingStepObserver
        {
            OnOutput = (chunk, _) =>
            {
                if (chunk.Data.Contains("first line", StringComparison.Ordinal)) kubelet.ContinueLog.TrySetResult();
                return ValueTask.CompletedTask;
            },
        };

        var run = await KubernetesTestNamespace.RunAsync(sandbox, space.CreateStep(sandbox, ReadWrite, """
            echo websocket | kubectl exec -i worker -- cat 'a b;c' -
            echo spdy | KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false kubectl exec -i worker -- cat
            kubectl logs -f worker
            """), observer);

        run.ShouldSucceed().Output.ShouldBe("cat a b;c -: websocket\ncat: spdy\nfirst line\nsecond line\n");
        run.Requests.Where(request => request.StatusCode is not null).Select(request => $"{request.Verb} {request.Subresource} {request.StatusCode}")
            .ShouldBe(["get exec 101", "create exec 101"]);
        (await space.RunAsync(sandbox, ReadOnly, "kubectl exec worker -- id")).Error.ShouldMention("read-only ... use exec");
    }

    [RealKubernetesFact]
    public async Task UnusableCluster_Step_DoesNotRunAndNamesTheCause()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await using var other = await ClusterPeerStandIn.StartAsync();
        var plainToken = await space.Cluster.CreateServiceAccountTokenAsync(space.Name, "plain", "[]");
        var cases = new[]
        {
            (space.CreateAccess(space.Planned with { Server = $"https://127.0.0.1:{NginxServer.FindFreePort()}" }), StepReason.Unreachable, "Connection refused"),
            (space.CreateAccess(space.Planned with { CertificateAuthority = other.CertificatePem }), StepReason.Unreachable, "Check the cluster's CA certificate"),
            (space.CreateAccess(space.Planned with { TlsServerName = "other.test" }), StepReason.Unreachable, "RemoteCertificateNameMismatch"),
            (space.CreateAccess(credential: "revoked"), StepReason.CredentialError, "returned 401: Unauthorized"),
            (space.CreateAccess(credential: "two\nlines"), StepReason.CredentialError, "a bearer token on one line"),
            (space.CreateAccess(credential: "-----BEGIN nothing"), StepReason.CredentialError, "is not valid PEM"),
            (space.CreateAccess(space.Planned with { Impersonate = true }, plainToken), StepReason.CredentialError, "cannot impersonate resource"),
        };

        foreach (var (access, reason, cause) in cases)
        {
            var result = (await space.RunAsync(sandbox, ReadOnly, "true", access)).Result;
            (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, reason), result.Detail);
            result.Detail!.ShouldContain(cause);
        }

        var denied = await sandbox.CreateExecutor(allowedNetworks: "").RunStepAsync(space.CreateStep(sandbox, ReadOnly, "true"), new RecordingStepObserver(), default);
        denied.Detail.ShouldMention("loopback ... CAVRA_SANDBOX__NETWORK_ALLOW");
    }

    [RealKubernetesFact]
    public async Task AdmissionWebhook_RejectsChange_ResultHasItsReason()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await using var webhook = await ClusterPeerStandIn.StartAsync();
        await space.Cluster.CreateAsync("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", $$"""
            {"metadata":{"name":"{{space.Name}}"},"webhooks":[{"name":"freeze.example.com","sideEffects":"None","admissionReviewVersions":["v1"],
             "clientConfig":{"url":"{{webhook.Address}}admit","caBundle":"{{Convert.ToBase64String(Encoding.ASCII.GetBytes(webhook.CertificatePem))}}"},
             "namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"{{space.Name}}"} },
             "rules":[{"operations":["DELETE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["configmaps"]}]}]}
            """);
        await Poller.UntilAsync(async () => (await space.Cluster.SendAsync(HttpMethod.Delete, space.CorePath + "/configmaps/settings?dryRun=All")).Status >= 400);
        var (certificate, key) = space.Cluster.AdminCertificate;

        var run = await space.RunAsync(sandbox, ReadWrite, "kubectl delete configmap settings", space.CreateAccess(credential: $"{certificate}\n{key}"));

        run.Result.Outcome.ShouldBe(StepOutcome.Failed);
        run.Result.Detail!.ShouldContain("admission webhook \"freeze.example.com\" denied the request: changes are frozen until Monday");
    }

    [RealKubernetesFact]
    public async Task ConnectionLostDuringChange_Outcome_IsUnknownAndTheRequestIsNotResent()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await using var server = await ClusterPeerStandIn.StartAsync();
        var planned = space.Planned with { Server = server.Address.ToString(), CertificateAuthority = server.CertificatePem, TlsServerName = "api.stand-in.test" };

        var run = await space.RunAsync(sandbox, ReadWrite, "kubectl delete --raw /api/v1/namespaces/shop/pods/web", space.CreateAccess(planned));

        (run.Result.Outcome, run.Result.Reason).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost), run.Result.Detail);
        run.Result.Detail!.ShouldContain($"Look for audit ID {run.Requests.ShouldHaveSingleItem().AuditId}");
        server.DroppedRequests.ShouldBe(1);
    }
}
