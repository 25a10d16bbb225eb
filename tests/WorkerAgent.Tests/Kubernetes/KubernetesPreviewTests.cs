using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Kubernetes.Proxy.KubernetesAccessMode;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Runs <c>preview: auto</c> with unmodified kubectl against a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class KubernetesPreviewTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [RealKubernetesFact]
    public async Task EverydayCommands_ShowADiffPerObjectAndChangeNothing()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await space.Cluster.CreateAsync("/api/v1/nodes", $$"""{"metadata":{"name":"{{space.Name}}"} }""");
        await space.CreatePodAsync("worker", space.Name);
        var before = await space.ReadVersionsAsync();

        var run = await space.RunAsync(sandbox, Preview, $"""
            kubectl scale deployment web --replicas=0
            kubectl set image deployment/web app=web:2
            kubectl rollout restart deployment web
            kubectl delete configmap settings
            kubectl create configmap new --from-literal=mode=fast
            kubectl drain {space.Name} --force
            """);

        run.ShouldSucceed().Output.Replace(space.Name, "NS", StringComparison.Ordinal).ShouldBe("""
            create configmaps/new in namespace NS
            + apiVersion: v1
            + data:
            +   mode: fast
            + kind: ConfigMap
            + metadata:
            +   name: new
            +   namespace: NS

            delete configmaps/settings in namespace NS

            evict pods/worker in namespace NS

            update nodes/NS
              spec:
            +   unschedulable: true

            update deployments.apps/web in namespace NS
              spec:
                template:
                  metadata:
            +       annotations:
            +         kubectl.kubernetes.io/restartedAt: <time of the restart>

            update deployments.apps/web in namespace NS
              spec:
                template:
                  spec:
                    containers:
                      - name: app
            -           image: web:1
            +           image: web:2

            update deployments.apps/web in namespace NS
              spec:
            -   replicas: 2
            +   replicas: 0

            """);
        (await space.ReadVersionsAsync()).ShouldBe(before);
        (await space.Cluster.GetAsync("/api/v1/nodes/" + space.Name))["spec"]!["unschedulable"].ShouldBeNull();
    }

    [RealKubernetesFact]
    public async Task AppliedSecret_ValuesAreMaskedInTheDiffAndInTheSandbox()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        const string apply = """echo '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"db"},"stringData":{VALUES}}' | kubectl apply -f -""";
        (await space.RunAsync(sandbox, ReadWrite, apply.Replace("VALUES", """ "same":"hunter-1","changed":"hunter-2" """, StringComparison.Ordinal))).ShouldSucceed();

        var run = await space.RunAsync(sandbox, Preview, "kubectl get secret db -o yaml >&2\n"
            + apply.Replace("VALUES", """ "same":"hunter-1","changed":"hunter-3","added":"hunter-4" """, StringComparison.Ordinal));

        run.ShouldSucceed().Output.ShouldEndWith(
            $"update secrets/db in namespace {space.Name}\n  data:\n+   added: ***\n-   changed: *** (before)\n+   changed: *** (after)\n");
        run.Error.ShouldContain("login: Kioq");
        // "aHVudGVy" is "hunter" in base64.
        run.Error.ShouldNotContain("hunter");
        run.Error.ShouldNotContain("aHVudGVy");
    }

    [RealKubernetesFact]
    public async Task GeneratedValuesAndNewNamespace_TwoPreviews_AreEqual()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        const string script = """
            kubectl create -f - <<EOF
            ---
            {apiVersion: v1, kind: List, items: [
              {apiVersion: batch/v1, kind: Job, metadata: {generateName: once-},
                  spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}},
              {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}},
              {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {type: NodePort, ports: [{port: 80}]}},
              {apiVersion: v1, kind: Namespace, metadata: {name: planned}},
              {apiVersion: v1, kind: Secret, metadata: {name: a, namespace: planned}, stringData: {login: hunter-5}}]}
            EOF
            """;

        var first = (await space.RunAsync(sandbox, Preview, script)).ShouldSucceed().Output;

        (await space.RunAsync(sandbox, Preview, script)).ShouldSucceed().Output.ShouldBe(first);
        first.ShouldContain("create jobs.batch/once-<random> in namespace");
        first.ShouldContain("create secrets/a in namespace planned\n  (not validated, because the namespace does not exist yet)\n");
        first.ShouldNotContain("hunter");
    }

    [RealKubernetesFact]
    public async Task NewService_ShowsOnlyTheAddressesAndPortsThatItAsksFor()
    {
        var space = await KubernetesTestNamespace.CreateAsync();

        var run = await space.RunAsync(sandbox, Preview, """
            kubectl create service nodeport fixed --tcp=80 --node-port=30123
            kubectl create service clusterip headless --clusterip=None
            kubectl expose deployment web --type=NodePort --port=80
            """);

        run.ShouldSucceed().Output.Split('\n').Select(line => line.Trim('+', ' ', '-'))
            .Where(line => line.StartsWith("nodePort:", StringComparison.Ordinal) || line.StartsWith("clusterIP:", StringComparison.Ordinal)).ShouldBe([
                "clusterIP: <assigned by the cluster>", "nodePort: 30123", "clusterIP: None",
                "clusterIP: <assigned by the cluster>", "nodePort: <assigned by the cluster>",
            ]);
    }

    [RealKubernetesFact]
    public async Task ScriptThatFailsOrSkipsItsChange_NeverSaysNoChanges()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        const string scale = "kubectl scale deployment web --replicas=1";
        (string Script, string Start)[] cases =
        [
            ($"cat missing && {scale}; echo done", "This preview may be incomplete"),
            ("""kubectl patch deployment web -p '{"spec":{"replicas":-1}}' 2>/dev/null || true""", "This preview may be incomplete"),
            ($"false && {scale}; echo done", "The script's dry run sent no change"),
            ($"{scale}; false", "Incomplete preview: the dry run failed. It found these changes first."),
            ("false", "Incomplete preview: the dry run failed before it found any change."),
        ];

        foreach (var (script, start) in cases)
        {
            var run = await space.RunAsync(sandbox, Preview, script);
            run.Output.ShouldStartWith(start, customMessage: script);
            run.Result.HasPreviewGap.ShouldBe(start.Contains("incomplete", StringComparison.OrdinalIgnoreCase), script);
        }
    }

    [RealKubernetesFact]
    public async Task LongPreview_StartsWithTotalsAndDeletions()
    {
        var space = await KubernetesTestNamespace.CreateAsync();

        var run = await space.RunAsync(sandbox, Preview, """
            for n in $(seq 12); do echo '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a'$n'"}}'; done | kubectl create -f -
            kubectl label configmap settings team=shop
            kubectl delete deployment web
            """);

        run.ShouldSucceed().Output.ShouldStartWith(
            $"Objects: 1 to delete, 1 to update, 12 to create\n\ndelete deployments.apps/web in namespace {space.Name}\n");
    }

    [RealKubernetesFact]
    public async Task SecretThatRepeatsAnObjectsName_DoesNotHideThatObject()
    {
        var space = await KubernetesTestNamespace.CreateAsync();

        var run = await space.RunAsync(sandbox, Preview, """
            kubectl create secret generic new --from-literal=password=settings --from-literal=salt=planted-1234
            kubectl create configmap copy --from-literal=a=planted-1234
            kubectl delete configmap settings
            """);

        run.ShouldSucceed().Output.ShouldContain("delete configmaps/settings");
        run.Output.ShouldNotContain("planted");
    }

    [RealKubernetesFact]
    public async Task CommandWithoutDryRun_EvenIfItsErrorIsIgnored_FailsThePreview()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await space.CreatePodAsync("worker");

        var exec = (await space.RunAsync(sandbox, Preview, "kubectl exec worker -- rm -r /data || true")).Result;
        var step = space.CreateStep(sandbox, Preview, "");
        var read = await KubernetesTestNamespace.RunAsync(sandbox, step with { Command = new() { Argv = ["kubectl", "get", "pods"] } });

        exec.StdoutTail.ShouldStartWith("Incomplete preview");
        exec.Outcome.ShouldBe(StepOutcome.Failed);
        exec.Detail.ShouldMention($"pods/worker/exec ... {space.Name} ... dry runs");
        read.ShouldSucceed().Output.ShouldMention("No changes");
    }

    [RealKubernetesFact]
    public async Task Sandbox_HasNoOtherNetworkCredentialOrWritablePath()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var (folder, port) = (sandbox.CreateWorkFolder(), space.Cluster.Address.Port);
        Directory.CreateDirectory(folder);
        var script = $"""
            if touch {folder}/file; then echo has path >&2; fi
            if cat /run/cavra/credentials/other; then echo has file >&2; fi
            if [ -n "$OTHER" ]; then echo has variable >&2; fi
            if bash -c ': >/dev/tcp/127.0.0.1/{port}'; then echo has network >&2; fi
            """;

        foreach (var (mode, count) in new[] { (ReadWrite, 4), (Preview, 0) })
        {
            var run = await KubernetesTestNamespace.RunAsync(sandbox, space.CreateStep(sandbox, mode, script) with
            {
                Writable = [folder],
                Network = [$"127.0.0.1:{port}"],
                Credentials = [new CredentialFile("other", "x"u8.ToArray())],
                SecretEnvironment = [new SecretVariable("OTHER", "x"u8.ToArray())],
            });
            run.ShouldSucceed().Error.Split('\n').Count(line => line.StartsWith("has ", StringComparison.Ordinal)).ShouldBe(count, run.Error);
        }
    }

    [RealKubernetesFact]
    public async Task RepeatedPreviewCommand_IsReadOnlyIfItOnlyReads_AndOtherwiseRecordsItsChanges()
    {
        const string effect = "steps.preview_1.effect";
        var space = await KubernetesTestNamespace.CreateAsync();
        var step = space.CreateStep(sandbox, ReadWrite, "true");

        var reading = await RunWithPreviewAsync("""echo '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"db"}}' | kubectl get -f -""");
        var writing = await RunWithPreviewAsync("kubectl label configmap settings team=shop");

        reading.Result.Detail!.ShouldContain("cannot read Secrets");
        writing.Requests.Select(request => $"{request.Verb} {request.Name} {request.StatusCode}").ShouldBe(["patch settings ", "patch settings 200"]);

        Task<KubernetesStepRun> RunWithPreviewAsync(string script) => KubernetesTestNamespace.RunAsync(sandbox, step with
        {
            Planned = step.Planned! with { Preview = new(new() { Argv = [script], Shell = true }, [], effect), Values = [new(effect, "approved")] },
        });
    }

    [RealKubernetesFact]
    public async Task ApprovedPreview_SurvivesStatusUpdatesButNotAChangeOfTheSameField()
    {
        const string effect = "steps.preview_1.effect";
        var space = await KubernetesTestNamespace.CreateAsync();
        var step = space.CreateStep(sandbox, ReadWrite, "kubectl scale deployment web --replicas=5");
        var planned = step.Planned! with { Preview = new(step.Command, [], effect) { IsAuto = true }, Template = new() { Needs = [effect] } };
        var preview = await KubernetesTestNamespace.RunAsync(sandbox, step with { Planned = PreviewStepFactory.CreateFromStep(planned) });
        step = step with { Planned = planned with { Values = [new(effect, preview.ShouldSucceed().Result.Outputs.Single().Value)] } };
        var web = space.DeploymentsPath + "/web";

        await space.Cluster.PatchAsync(web, """{"spec":{"replicas":9}}""");
        var drifted = await KubernetesTestNamespace.RunAsync(sandbox, step);

        (drifted.Result.Outcome, drifted.Result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch));
        drifted.Observer.GetText("status").ShouldContain("-   replicas: 9");
        drifted.Requests.ShouldBeEmpty();

        await space.Cluster.PatchAsync(web, """{"metadata":{"labels":{"team":"shop"}},"spec":{"replicas":2}}""");
        await space.Cluster.PatchAsync(web + "/status", """{"status":{"replicas":2}}""");
        (await KubernetesTestNamespace.RunAsync(sandbox, step)).ShouldSucceed().Output.ShouldBe("deployment.apps/web scaled\n");
        ((int)(await space.Cluster.GetAsync(web))["spec"]!["replicas"]!).ShouldBe(5);
    }
}
