using System.Text.Json.Serialization;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Kubernetes;

/// <summary>A Kubernetes cluster, captured when the plan was created so that the step connects to exactly the cluster that was approved.</summary>
[GenerateSerializer, Alias("cavra.planned-kube-cluster"), Immutable]
public sealed record PlannedKubeCluster : IPlannedTarget
{
    /// <summary>The prefix of every user name that Cavra impersonates, as in <c>cavra:alice</c>.</summary>
    public const string ImpersonatedUserPrefix = "cavra:";

    /// <summary>The only group that Cavra impersonates.</summary>
    public const string ImpersonatedGroup = "cavra:runs";

    /// <summary>The key of the impersonated user's extra field that contains the run ID.</summary>
    public const string RunExtraKey = "cavra-run";

    /// <summary>The key of the impersonated user's extra field that contains the ticket ID.</summary>
    public const string TicketExtraKey = "cavra-ticket";

    /// <summary>The cluster's name in the inventory.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>The HTTPS URL of the API server, without a trailing slash. It can include a path prefix.</summary>
    [Id(1)] public required string Server { get; init; }

    /// <summary>The PEM certificates of the CAs that can sign the API server's certificate. Null means the worker's trusted CAs.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CertificateAuthority { get; init; }

    /// <summary>The name to expect in the API server's certificate. Null means the host name in the server's URL.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TlsServerName { get; init; }

    /// <summary>The ID of the credential that contains the token or client certificate. Null means the worker's own service account.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Credential { get; init; }

    /// <summary>The namespace for commands that do not specify one.</summary>
    [Id(5)] public string DefaultNamespace { get; init; } = "default";

    /// <summary>The only namespaces that the step can access. Empty means all namespaces.</summary>
    [Id(6)] public ImmutableArray<string> Namespaces { get; init; } = [];

    /// <summary>
    /// The only namespaces in which the step can make changes. If any are listed, the step cannot change cluster-scoped objects either. Empty
    /// means no additional limit.
    /// </summary>
    [Id(7)] public ImmutableArray<string> WriteNamespaces { get; init; } = [];

    /// <summary>The cluster's labels.</summary>
    [Id(8)] public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Whether read-only steps can read the Secrets in which Helm stores its releases.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowHelmSecrets { get; init; }

    /// <summary>Whether requests impersonate the person who started the run, so that the cluster's audit log names that person.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Impersonate { get; init; }

    /// <summary>The network segment that the inventory names for the cluster, or null.</summary>
    [Id(790), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    /// <summary>Whether a person typed the command, so that its dry run also says what an undo or a controller would do.</summary>
    [Id(780), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTyped { get; init; }

    /// <summary>The requester's files that the command reads.</summary>
    [Id(781), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LocalFiles? Files { get; init; }

    /// <summary>Whether the command is a proven read inside a pod, which a read grant can cover.</summary>
    [Id(782), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReadsPod { get; init; }

    /// <summary>Whether the command deletes one named pod, which needs one approval if its Deployment has another ready replica.</summary>
    [Id(783), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DeletesReplica { get; init; }

    /// <summary>Whether the command only reads, but includes Secrets or the values of a Helm release.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReadsSecrets { get; init; }

    /// <summary>Whether the command only deletes pods, which needs one approval if all of them have ended.</summary>
    [Id(901), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DeletesPods { get; init; }

    /// <summary>Whether the command is a read that the proxy of a read-only step would refuse.</summary>
    [JsonIgnore] public bool IsPrivilegedRead => ReadsPod || ReadsSecrets;

    [JsonIgnore] public string Kind => TargetKindNames.Cluster;

    public StepTarget ToStepTarget() => new(Kind, Name, Labels, () => this);

    public IEnumerable<StepTarget> ListEntries() => [ToStepTarget()];
}
