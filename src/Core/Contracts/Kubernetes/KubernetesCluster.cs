using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Kubernetes;

/// <summary>A Kubernetes cluster that steps can use, with its API server, credential and limits.</summary>
public sealed record KubernetesCluster : IInventoryTarget, IRegistryItem<KubernetesCluster>
{
    /// <summary>Short enough that <see cref="GetWorkerAccountCapability"/> is a valid capability name.</summary>
    public const int MaxNameLength = 48;

    public const int MaxClustersPerTenant = 1000;

    /// <summary>The address at which a pod reaches the API server of its own cluster.</summary>
    public const string InClusterServer = "https://kubernetes.default.svc";

    /// <summary>The name used in runbooks, locks and policy, unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>The only environment whose runs can use this cluster.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>The HTTPS URL of the API server.</summary>
    public required string Server { get; init; }

    /// <summary>The PEM certificates of the CAs that can sign the API server's certificate. Null means the worker's trusted CAs.</summary>
    public string? CertificateAuthority { get; init; }

    /// <summary>The name to expect in the API server's certificate. Null means the host name in the server's URL.</summary>
    public string? TlsServerName { get; init; }

    /// <summary>The ID of the credential that contains the token or client certificate. Null if the worker's service account is used.</summary>
    public string? Credential { get; init; }

    /// <summary>Whether steps run on a worker inside the cluster and use the service account of that worker's pod.</summary>
    public bool WorkerAccount => Credential is null;

    /// <summary>The namespace for commands that do not specify one.</summary>
    public string DefaultNamespace { get; init; } = "default";

    /// <summary>The only namespaces that steps can access. Empty means all namespaces.</summary>
    public ImmutableArray<string> Namespaces { get; init; } = [];

    /// <summary>The network segment of the workers that can reach the cluster, or null if Cavra finds one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    /// <summary>The labels that policy requirements can read.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Whether read-only steps can read the Secrets in which Helm stores its releases.</summary>
    public bool AllowHelmSecrets { get; init; }

    /// <summary>Whether requests impersonate the person who started the run, so that the cluster's audit log names that person.</summary>
    public bool Impersonate { get; init; }

    /// <summary>The version number, which increases with every change.</summary>
    public long Version { get; init; }

    /// <summary>When the cluster was last updated.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the cluster.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    string IInventoryTarget.Kind => TargetKindNames.Cluster;

    /// <inheritdoc/>
    public ImmutableArray<string> ListIdentities() => [$"{Server} {Credential ?? Name}"];

    /// <inheritdoc/>
    public KubernetesCluster WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>Returns the capability with which a worker offers its pod's service account for the named cluster.</summary>
    public static string GetWorkerAccountCapability(string name) => "kube-account-" + name;

    /// <summary>Returns whether the text is a valid name for a cluster or, with a limit of 63 characters, for a namespace.</summary>
    public static bool IsValidName(string text, int maxLength = MaxNameLength) =>
        text.Length > 0 && text.Length <= maxLength && text[0] != '-' && text[^1] != '-'
        && text.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    public static bool IsValidNamespace(string text) => IsValidName(text, 63);
}
