using System.Text.Json.Nodes;

namespace Cavra.Actors.Testing.Kubernetes;

/// <summary>
/// A real etcd and Kubernetes API server on loopback, with RBAC and an audit log but without nodes. All tests of an assembly share one,
/// so each test must work in its own namespace. Mark the tests with <see cref="RealKubernetesFactAttribute"/> and put them in the slow
/// tier.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The only instance lives until the process exits.")]
public sealed partial class RealKubernetesFixture
{
    private static readonly Lazy<Task<RealKubernetesFixture>> Shared = new(StartAsync);
    private int _namespaceCount;

    /// <summary>A temporary folder with the servers' files and logs.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("cavra-kube-").FullName;

    /// <summary>The HTTPS address of the API server. The certificate is valid only for 127.0.0.1.</summary>
    public Uri Address { get; private set; } = null!;

    /// <summary>The PEM certificate of the CA that issued the server's certificate and the administrator's client certificate.</summary>
    public string CaPem => File.ReadAllText(Path.Combine(Folder, "ca.crt"));

    /// <summary>The bearer token of the user <c>admin</c> in the group <c>system:masters</c>.</summary>
    public string AdminToken { get; } = Guid.NewGuid().ToString("N");

    /// <summary>The PEM client certificate and key of the same user.</summary>
    public (string Certificate, string Key) AdminCertificate =>
        (File.ReadAllText(Path.Combine(Folder, "admin.crt")), File.ReadAllText(Path.Combine(Folder, "admin.key")));

    public string AdminKubeconfigFile => Path.Combine(Folder, "admin.conf");

    /// <summary>Returns the cluster of this test process. The first call starts it, and it stops when the process exits.</summary>
    public static Task<RealKubernetesFixture> GetSharedAsync() => Shared.Value;

    /// <summary>Returns a self-contained kubeconfig that authenticates with the token.</summary>
    public string CreateKubeconfig(string token) => $$$"""
        apiVersion: v1
        kind: Config
        current-context: test
        clusters:
          - name: test
            cluster:
              server: {{{Address.GetLeftPart(UriPartial.Authority)}}}
              certificate-authority-data: {{{Convert.ToBase64String(Encoding.ASCII.GetBytes(CaPem))}}}
        users: [{name: test, user: {token: "{{{token}}}"}}]
        contexts: [{name: test, context: {cluster: test, user: test}}]

        """;

    /// <summary>Calls the API as the administrator and returns the response, including error statuses. Much faster than kubectl.</summary>
    /// <param name="json">The request body. For PATCH, a JSON merge patch.</param>
    public async Task<(int Status, JsonNode? Body)> SendAsync(HttpMethod method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(Address, path));
        request.Headers.Authorization = new("Bearer", AdminToken);
        if (json is not null)
            request.Content = new StringContent(json, null, method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json");
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, text.StartsWith('{') ? JsonNode.Parse(text) : null);
    }

    /// <summary>Reads an object or a list as the administrator. Throws on an error status.</summary>
    public Task<JsonNode> GetAsync(string path) => SendOrThrowAsync(HttpMethod.Get, path, null);

    /// <summary>Creates an object in a collection as the administrator. Throws on an error status.</summary>
    public Task<JsonNode> CreateAsync(string path, string json) => SendOrThrowAsync(HttpMethod.Post, path, json);

    /// <summary>Applies a JSON merge patch as the administrator. Throws on an error status.</summary>
    public Task<JsonNode> PatchAsync(string path, string json) => SendOrThrowAsync(HttpMethod.Patch, path, json);

    /// <summary>Runs kubectl as the administrator and returns its output. Throws if it fails.</summary>
    public async Task<string> RunKubectlAsync(IEnumerable<string> arguments, string input = "")
    {
        var result = await KubernetesPrograms.RunAsync("kubectl", AdminKubeconfigFile, arguments, input);
        return result.ExitCode == 0 ? result.Output : throw new InvalidOperationException("kubectl failed: " + result.Error);
    }

    /// <summary>Creates a namespace with a unique name and the <c>default</c> service account that pods need. Returns its name.</summary>
    public async Task<string> CreateNamespaceAsync()
    {
        var name = $"test-{Interlocked.Increment(ref _namespaceCount)}";
        await CreateAsync("/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""");
        // A running controller manager may create it first.
        await SendAsync(HttpMethod.Post, $"/api/v1/namespaces/{name}/serviceaccounts", """{"metadata":{"name":"default"}}""");
        return name;
    }

    /// <summary>Creates a service account and returns a token for it.</summary>
    /// <param name="rulesJson">The rules of a ClusterRole that is bound to the account, as a JSON array.</param>
    public async Task<string> CreateServiceAccountTokenAsync(string namespaceName, string name, string rulesJson)
    {
        const string rbac = "/apis/rbac.authorization.k8s.io/v1";
        var (accounts, role) = ($"/api/v1/namespaces/{namespaceName}/serviceaccounts", $"{namespaceName}-{name}");
        await CreateAsync(accounts, $$$"""{"metadata":{"name":"{{{name}}}"}}""");
        await CreateAsync(rbac + "/clusterroles", $$"""{"metadata":{"name":"{{role}}"},"rules":{{rulesJson}}}""");
        await CreateAsync(rbac + "/clusterrolebindings", $$"""
            {"metadata":{"name":"{{role}}"},"roleRef":{"kind":"ClusterRole","name":"{{role}}"},
             "subjects":[{"kind":"ServiceAccount","namespace":"{{namespaceName}}","name":"{{name}}"}]}
            """);
        return (string)(await CreateAsync($"{accounts}/{name}/token", """{"spec":{}}"""))["status"]!["token"]!;
    }

    /// <summary>Returns the events of the audit log. An event can appear shortly after its response.</summary>
    public IReadOnlyList<JsonNode> ReadAuditEvents()
    {
        // The last line may be incomplete.
        return [.. File.ReadAllText(Path.Combine(Folder, "audit.log")).Split('\n')[..^1].Select(line => JsonNode.Parse(line)!)];
    }

    private async Task<JsonNode> SendOrThrowAsync(HttpMethod method, string path, string? json)
    {
        var (status, body) = await SendAsync(method, path, json);
        return status < 300 ? body! : throw new InvalidOperationException($"Kubernetes answered {status} for {method} {path}: {body}");
    }
}
