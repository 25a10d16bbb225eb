using Cavra.Actors.CommandAnalysis.Kubernetes;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Puts a kubectl command that changes one named object into words.</summary>
internal static class KubeActionReader
{
    private static readonly string[] KnownOptions =
    [
        "-n", "--namespace", "--replicas", "-c", "--container", "-p", "--patch", "--type", "--overwrite", "--limits", "--requests", "--to-revision",
        "--timeout", "--wait",
    ];

    /// <summary>Returns null for any other command, and for one with an option that could change its meaning.</summary>
    public static (string Verb, string Subject)? Read(string command)
    {
        if (KubeCall.ParsePlain(command) is not { IsHelm: false, Command: [] } call)
            return null;
        if (call.Call.Words[0].Text.Contains('/') || !call.Options.TrueForAll(option => KnownOptions.Contains(option.Name)))
            return null;
        return call.Texts switch
        {
            ["scale", .. var names] when call.FindValue("--replicas") is { } count => Describe("scale", names, $" to {count}"),
            ["rollout", "restart", .. var names] => Describe("restart", names),
            ["rollout", "undo", .. var names] => Describe("roll back", names),
            ["rollout", "status", .. var names] => Describe("wait for", names),
            ["delete", .. var names] => Describe("delete", names),
            ["patch", .. var names] => Describe("edit", names),
            ["label" or "annotate", .. var words] => Describe("edit", RemoveAssignments(words)),
            ["set", "env" or "resources", .. var words] => Describe("edit", RemoveAssignments(words)),
            ["set", "image", .. var words] => Describe("change the image of", RemoveAssignments(words)),
            _ => null,
        };
    }

    private static string[] RemoveAssignments(string[] words) => Array.FindAll(words, word => !word.Contains('='));

    private static (string Verb, string Subject)? Describe(string verb, string[] names, string suffix = "") => names switch
    {
        [var name] when name.Contains('/') => (verb, name + suffix),
        [var kind, var name] when !kind.Contains('/') => (verb, $"{kind}/{name}{suffix}"),
        _ => null,
    };
}
