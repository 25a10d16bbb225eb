using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes.Rollback;

/// <summary>A step with <c>rollback: auto</c> in its own namespace of a real cluster. A dictionary stands in for the Cavra server.</summary>
internal sealed class RollbackTestStep : IDisposable
{
    private readonly KubernetesApiClient _client;
    private readonly ObjectSavingInterceptor _interceptor;

    private RollbackTestStep(RealKubernetesFixture cluster, string namespaceName)
    {
        (Cluster, Namespace) = (cluster, namespaceName);
        Token = cluster.AdminToken;
        _client = new(new(cluster.Address) { CaPem = cluster.CaPem, GetToken = () => Token });
        _interceptor = new(CreateSavedObjectClient(), TimeProvider.System);
    }

    internal RealKubernetesFixture Cluster { get; }

    internal string Namespace { get; }

    /// <summary>The credential of the step and its rollback.</summary>
    internal string Token { get; set; }

    internal KubernetesApiClient Client => _client;

    /// <summary>The conflict that the last rollback reported.</summary>
    internal string? ConflictId { get; private set; }

    internal SortedDictionary<long, byte[]> Saved { get; } = [];

    /// <summary>Runs before each request to the server. It can throw to simulate a failure.</summary>
    internal Func<SavedObjectRequest, Task> BeforeServerRequest { get; set; } = _ => Task.CompletedTask;

    /// <summary>The output of the last rollback.</summary>
    internal string Output { get; private set; } = "";

    internal string Core => $"/api/v1/namespaces/{Namespace}";

    internal string ConfigMaps => $"/api/v1/namespaces/{Namespace}/configmaps";

    internal string Web => $"/apis/apps/v1/namespaces/{Namespace}/deployments/web";

    internal static async Task<RollbackTestStep> CreateAsync()
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        var step = new RollbackTestStep(cluster, await cluster.CreateNamespaceAsync());
        await cluster.CreateAsync(step.Web[..^"/web".Length], """
            {"metadata":{"name":"web"},"spec":{"replicas":2,"selector":{"matchLabels":{"app":"web"}},
             "template":{"metadata":{"labels":{"app":"web"}},"spec":{"containers":[{"name":"web","image":"web:1"}]}}}}
            """);
        await cluster.CreateAsync(step.ConfigMaps, """{"metadata":{"name":"app","labels":{"set":"a"}},"data":{"mode":"old"}}""");
        return step;
    }

    internal static Task ThrowRefusalAsync() => throw new OrchestratorClientException("stale_assignment", "the server refused");

    public void Dispose() => _client.Dispose();

    /// <summary>Sends a request as the step.</summary>
    internal Task<KubernetesResponse> SendAsync(string method, string path, string? json = null, string? contentType = null) =>
        _interceptor.InterceptAsync(
            KubernetesRequest.Create(new(method), path, json is null ? null : JsonNode.Parse(json),
                contentType ?? (method == "PATCH" ? "application/merge-patch+json" : "application/json")) with
            {
                UserAgent = "kubectl/1",
            },
            _client, CancellationToken.None);

    internal Task<KubernetesResponse> SendAsync(KubernetesRequest request) => _interceptor.InterceptAsync(request, _client, CancellationToken.None);

    /// <summary>Sends a request as the step and asserts that it succeeds.</summary>
    internal async Task ChangeAsync(string method, string path, string? json = null, string? contentType = null)
    {
        var response = await SendAsync(method, path, json, contentType);
        response.IsSuccess.ShouldBeTrue(response.GetErrorMessage());
    }

    /// <summary>Rolls back with nothing but the saved objects, as another worker would. Returns the problem, or null.</summary>
    internal async Task<string?> RollBackAsync(string? acceptedConflictId = null)
    {
        Output = "";
        var restorer = new StepRestorer<ObjectChange>(
            CreateSavedObjectClient(), new DataKeepingRestorer(_client, TimeProvider.System), text => Task.FromResult(Output += text),
            () => Task.CompletedTask);
        var problem = await restorer.RestoreAllAsync(acceptedConflictId, CancellationToken.None);
        ConflictId = restorer.ConflictId;
        return problem;
    }

    internal async Task<string?> ReadAsync(string path, params string[] field) =>
        field.Aggregate((JsonNode?)await Cluster.GetAsync(path), (parent, name) => parent?[name])?.ToJsonString();

    internal async Task<bool> ExistsAsync(string path) => (await Cluster.SendAsync(HttpMethod.Get, path)).Status == 200;

    private SavedObjectClient CreateSavedObjectClient() => new(HandleServerRequestAsync, new(1), 1, 1, TimeProvider.System);

    private async Task<SavedObject?> HandleServerRequestAsync(SavedObjectRequest request, CancellationToken cancellationToken)
    {
        await BeforeServerRequest(request);
        if (request.Action == SavedObjectAction.LoadPrevious)
            return Saved.Where(pair => pair.Key < request.Position).Select(pair => new SavedObject(pair.Key, pair.Value)).LastOrDefault();
        if (request.Action == SavedObjectAction.Save) Saved[request.Position] = request.Content;
        else Saved.Remove(request.Position);
        return null;
    }
}
