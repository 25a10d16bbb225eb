using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Kubernetes.Proxy.KubernetesAccessMode;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Previews and runs charts that have hooks or use <c>lookup</c>, with unmodified Helm and a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class HelmPreviewTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const string Upgrade = "helm upgrade --install app /tmp/chart --timeout=60s --set size=";

    private const string WriteHooks = """
        cat >/tmp/chart/templates/hooks.yaml <<'EOF'
        apiVersion: batch/v1
        kind: Job
        metadata: {name: migrate, annotations: {helm.sh/hook: pre-upgrade}}
        spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: "migrate:{{ .Values.size }}"}]}}}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: once, annotations: {helm.sh/hook: post-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}}
        stringData: {salt: planted-1234}
        EOF

        """;

    private const string WriteLookups = """
        cat >/tmp/chart/templates/secret.yaml <<'EOF'
        {{- $old := lookup "v1" "Secret" .Release.Namespace "app" }}
        {{- $salt := dig "data" "salt" (b64enc "planted-1234") $old }}
        {{- $login := (lookup "v1" "Secret" .Release.Namespace "db").data.login }}
        apiVersion: v1
        kind: Secret
        metadata: {name: app}
        data:
          salt: {{ $salt }}
          login: {{ $login }}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: derived}
        data:
          checksum: {{ print $salt $login | sha256sum | quote }}
          copy: "{{ .Values.size }} {{ b64dec $salt }}"
        EOF

        """;

    [RealKubernetesFact]
    public async Task Hooks_NewOrLeftFromTheLastUpgrade_PreviewAndRun()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        const string script = KubernetesStepTests.WriteChart + WriteHooks + Upgrade;
        (await space.RunAsync(sandbox, ReadWrite, script + "1")).ShouldSucceed();

        foreach (var size in "23")
        {
            var (preview, step) = await RunWithPreviewAsync(space, script + size);

            preview.Output.ShouldContain($"image: migrate:{size}");
            preview.Output.ShouldContain("delete secrets/once");
            preview.Output.Contains("delete jobs.batch/migrate", StringComparison.Ordinal).ShouldBe(size == '3', preview.Output);
            preview.Output.ShouldNotContain("incomplete", customMessage: preview.Error);
            step.ShouldSucceed();
        }
    }

    [RealKubernetesFact]
    public async Task Lookup_GivesNoFalseDiffAndRevealsNoValue()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        const string script = KubernetesStepTests.WriteChart + WriteLookups + Upgrade;
        (await space.RunAsync(sandbox, ReadWrite, script + "1")).ShouldSucceed();

        var (preview, step) = await RunWithPreviewAsync(space, script + "2; helm get manifest app; kubectl get secret app -o yaml >&2");

        preview.Output.ShouldContain($"update secrets/app in namespace {space.Name}\n  (no change)\n");
        preview.Output.ShouldContain($"update configmaps/derived in namespace {space.Name}\n  data:\n-   copy: \"1 ***\"\n+   copy: \"2 ***\"\n\n");
        step.ShouldSucceed().Output.ShouldContain("salt: ***");
        var printed = preview.Output + preview.Error + step.Output + step.Error;
        foreach (var value in new[] { "planted", "cGxhbnRlZC", KubernetesTestNamespace.EncodedSecretValue })
            printed.ShouldNotContain(value);
    }

    [RealKubernetesFact]
    public async Task MaskedValueThatIsWrittenBack_IsAChangeOnlyIfTheRealValueDiffers()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await space.Cluster.CreateAsync(space.CorePath + "/secrets",
            $$"""{"metadata":{"name":"copy"},"stringData":{"same":"{{KubernetesTestNamespace.SecretValue}}","other":"old"} }""");

        var run = await space.RunAsync(sandbox, Preview, """
            value=$(kubectl get secret db -o jsonpath='{.data.login}')
            kubectl patch secret copy -p '{"data":{"same":"'$value'","other":"'$value'"}}'
            """);

        run.ShouldSucceed().Output.ShouldBe($"update secrets/copy in namespace {space.Name}\n  data:\n-   other: *** (before)\n+   other: *** (after)\n");
    }

    /// <summary>Completes each Job that the step creates. The controller manager would also change the other tests' objects.</summary>
    private static RecordingStepObserver CompleteJobs(KubernetesTestNamespace space) => new()
    {
        OnOutput = async (chunk, _) =>
        {
            if (chunk.KubernetesRequest is not { Resource: "jobs.batch", StatusCode: 201 } request)
                return;
            await space.Cluster.PatchAsync($"/apis/batch/v1/namespaces/{space.Name}/jobs/{request.Name}/status", """
                {"status":{"startTime":"2025-01-01T00:00:00Z","completionTime":"2025-01-01T00:00:00Z","succeeded":1,
                 "conditions":[{"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}]}}
                """);
        },
    };

    private Task<(KubernetesStepRun Preview, KubernetesStepRun Step)> RunWithPreviewAsync(KubernetesTestNamespace space, string script) =>
        KubernetesTestNamespace.RunWithPreviewAsync(sandbox,
            space.CreateStep(sandbox, ReadWrite, script, space.CreateAccess(space.Planned with { AllowHelmSecrets = true })), CompleteJobs(space));
}
