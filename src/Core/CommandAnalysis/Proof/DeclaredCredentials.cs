using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>The credentials that a step declares, as its command sees them.</summary>
/// <param name="Files">The credential file paths. Empty for a step on inventory hosts.</param>
/// <param name="Variables">The environment variables that hold credentials or their paths.</param>
internal sealed record DeclaredCredentials(ImmutableArray<string> Files, ImmutableArray<string> Variables)
{
    /// <summary>The directory in which the sandbox exposes each credential as a file.</summary>
    public const string SandboxFolder = "/run/cavra/credentials";

    private const string KubeconfigOption = "--kubeconfig";

    public static readonly DeclaredCredentials None = new([], []);

    public static DeclaredCredentials Create(ImmutableArray<CredentialUse> uses, bool isOnHosts) => uses.IsDefaultOrEmpty ? None : new(
        isOnHosts ? [] : [.. uses.Select(use => $"{SandboxFolder}/{use.Id}")],
        [.. uses.SelectMany(use => new[] { use.Env, use.PathEnv }).OfType<string>()])
    {
        PathVariables = [.. uses.Where(use => use.PathEnv is not null).Select(use => new NamedValue(use.PathEnv!, $"{SandboxFolder}/{use.Id}"))],
    };

    /// <summary>Returns the credentials that the step's command receives. The credential of its Kubernetes cluster is not among them.</summary>
    public static DeclaredCredentials ForStep(PlannedStep step, bool isOnHosts)
    {
        if (step.Cluster is not { } cluster)
            return Create(step.Credentials, isOnHosts);
        var uses = step.Credentials.RemoveAll(use => use.Id == cluster.Credential);
        // With both a kubeconfig of its own and network access, a step could reach an API server without the proxy.
        return Create(uses, isOnHosts) with { UsesKubeProxy = uses.IsEmpty || step.Network.IsEmpty };
    }

    /// <summary>Whether the step's kubectl can reach a cluster only through the worker's proxy.</summary>
    public bool UsesKubeProxy { get; init; }

    /// <summary>The variables that hold the path of a credential's file, with that path.</summary>
    public ImmutableArray<NamedValue> PathVariables { get; init; } = [];

    public bool IsDeclaredFile(ShellWord path) => !path.Dynamic && Files.Contains(path.Text);

    /// <summary>Whether the command names a kubeconfig other than a declared credential. Such a file can make kubectl start any program.</summary>
    public bool HasUndeclaredKubeconfig(string program, IReadOnlyList<ShellWord> arguments) =>
        program is "kubectl" or "oc" && arguments.Index().Any(argument => argument.Item.Text switch
        {
            KubeconfigOption => argument.Index + 1 == arguments.Count || !IsDeclaredFile(arguments[argument.Index + 1]),
            var text when text.StartsWith(KubeconfigOption + "=", StringComparison.Ordinal) =>
                !IsDeclaredFile(argument.Item with { Text = text[(KubeconfigOption.Length + 1)..] }),
            _ => false,
        });
}
