using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>The result of a step, with everything that it reported.</summary>
internal sealed record KubernetesStepRun(StepExecutionResult Result, RecordingStepObserver Observer)
{
    internal string Output => Observer.GetText("stdout");

    internal string Error => Observer.GetText("stderr");

    internal List<KubernetesRequestRecord> Requests =>
        [.. Observer.Chunks.Select(chunk => chunk.KubernetesRequest).OfType<KubernetesRequestRecord>()];

    internal KubernetesStepRun ShouldSucceed()
    {
        Result.Outcome.ShouldBe(StepOutcome.Succeeded, $"{Result.Detail}\n{Error}");
        return this;
    }
}

/// <summary>A new namespace in the real cluster, with the Deployment <c>web</c>, the ConfigMap <c>settings</c> and the Secret <c>db</c>.</summary>
internal sealed record KubernetesTestNamespace(RealKubernetesFixture Cluster, string Name)
{
    internal const string SecretValue = "correct-horse-battery";

    internal static readonly string EncodedSecretValue = Convert.ToBase64String(Encoding.ASCII.GetBytes(SecretValue));

    internal string CorePath => $"/api/v1/namespaces/{Name}";

    internal string DeploymentsPath => $"/apis/apps/v1/namespaces/{Name}/deployments";

    internal PlannedKubeCluster Planned => new()
    {
        Name = "shop",
        Server = Cluster.Address.GetLeftPart(UriPartial.Authority),
        CertificateAuthority = Cluster.CaPem,
        DefaultNamespace = Name,
    };

    internal static async Task<KubernetesTestNamespace> CreateAsync()
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        var created = new KubernetesTestNamespace(cluster, await cluster.CreateNamespaceAsync());
        await cluster.CreateAsync(created.DeploymentsPath, """
            {"metadata":{"name":"web"},"spec":{"replicas":2,"selector":{"matchLabels":{"app":"web"}},
             "template":{"metadata":{"labels":{"app":"web"}},"spec":{"containers":[{"name":"app","image":"web:1"}]} } } }
            """);
        await cluster.CreateAsync(created.CorePath + "/configmaps", """{"metadata":{"name":"settings"},"data":{"mode":"slow"}}""");
        await cluster.CreateAsync(created.CorePath + "/secrets", $$$"""{"metadata":{"name":"db"},"data":{"login":"{{{EncodedSecretValue}}}"}}""");
        return created;
    }

    internal static async Task<KubernetesStepRun> RunAsync(SandboxFixture sandbox, StepExecution step, RecordingStepObserver? observer = null)
    {
        observer ??= new();
        return new(await sandbox.CreateExecutor(allowedNetworks: "127.0.0.1").RunStepAsync(step, observer, default), observer);
    }

    /// <summary>Runs the automatic preview of a step, and then the step with that preview approved.</summary>
    internal static async Task<(KubernetesStepRun Preview, KubernetesStepRun Step)> RunWithPreviewAsync(
        SandboxFixture sandbox, StepExecution step, RecordingStepObserver? observer = null)
    {
        var preview = await RunAsync(sandbox, step with { Planned = PreviewStepFactory.CreateFromStep(ApprovePreview(step, "").Planned!) });
        return (preview, await RunAsync(sandbox, ApprovePreview(step, preview.ShouldSucceed().Result.Outputs.Single().Value), observer));
    }

    /// <summary>Gives a step an automatic preview whose approved result has the digest.</summary>
    internal static StepExecution ApprovePreview(StepExecution step, string digest)
    {
        const string effect = "steps.preview_1.effect";
        var planned = step.Planned! with { Preview = new(step.Command, [], effect) { IsAuto = true }, Values = [new(effect, digest)] };
        return step with { Planned = planned };
    }

    internal KubeAccess CreateAccess(PlannedKubeCluster? planned = null, string? credential = null) => new(planned ?? Planned)
    {
        Credential = Encoding.UTF8.GetBytes(credential ?? Cluster.AdminToken),
        Requester = "alice@example.com",
        RunId = "42",
        TicketId = "OPS-7",
    };

    internal StepExecution CreateStep(SandboxFixture sandbox, KubernetesAccessMode mode, string script, KubeAccess? access = null)
    {
        access ??= CreateAccess();
        var step = HostStepFactory.CreateSshStep([], ["sh", "-ec", script], sandbox.CreateWorkFolder(), []);
        return step with
        {
            Kube = access,
            FilesFolder = sandbox.CreateWorkFolder(),
            Credentials = [],
            Planned = step.Planned! with
            {
                Connector = null,
                Hosts = default,
                Cluster = access.Cluster,
                EnforceReadOnly = mode == KubernetesAccessMode.ReadOnly,
                IsDryRun = mode == KubernetesAccessMode.Preview,
            },
        };
    }

    /// <summary>Runs a shell script in a real sandbox. The script stops at the first command that fails.</summary>
    internal Task<KubernetesStepRun> RunAsync(SandboxFixture sandbox, KubernetesAccessMode mode, string script, KubeAccess? access = null) =>
        RunAsync(sandbox, CreateStep(sandbox, mode, script, access));

    internal Task<JsonNode> CreatePodAsync(string name, string nodeName = "") => Cluster.CreateAsync(CorePath + "/pods",
        $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"nodeName":"{{{nodeName}}}","containers":[{"name":"app","image":"web:1"}]}}""");

    /// <summary>Returns the names and versions of the namespace's objects. Any write changes the result.</summary>
    internal async Task<string> ReadVersionsAsync()
    {
        var versions = new List<string>();
        foreach (var path in new[] { "/configmaps", "/secrets", "/pods", "/services" }.Select(kind => CorePath + kind).Append(DeploymentsPath))
        {
            versions.AddRange((await Cluster.GetAsync(path))["items"]!.AsArray()
                .Select(item => $"{path}/{item!["metadata"]!["name"]}@{item["metadata"]!["resourceVersion"]}"));
        }

        return string.Join('\n', versions.Append($"{(await Cluster.GetAsync(CorePath))["metadata"]!["resourceVersion"]}"));
    }
}
