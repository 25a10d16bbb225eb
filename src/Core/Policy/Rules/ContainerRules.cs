using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy.SensitiveReads;

namespace Cavra.Actors.Policy.Rules;

/// <summary>What policy knows about the commands of Docker and Compose.</summary>
internal static class ContainerRules
{
    public static readonly RuleHit VolumeDeletion = new("destructive.volumes", "Deleting a volume destroys its data, and needs two approvals.");

    public static bool DeletesVolumes(AnalyzedCommand command) => ListWords(command) switch
    {
        ["volume", "rm" or "remove" or "prune", ..] => true,
        var words => words.TakeWhile(word => word is not ("exec" or "run"))
            .SkipWhile(word => word is not ("down" or "rm" or "prune"))
            .Any(IsVolumeOption),
    };

    /// <summary>Returns whether the command has a preview or an undo on hosts.</summary>
    public static bool IsKnown(AnalyzedCommand command) => command.Program == "docker"
        && command.Arguments.Select(word => word.Text).ToArray() switch
        {
            ["compose", .. var rest] => ComposeCall.Parse(rest, []) is not null,
            ["start" or "stop" or "restart", ..] or ["container", "start" or "stop" or "restart", ..] => true,
            ["volume", "rm" or "prune", ..] or ["image" or "container" or "network" or "system", "prune", ..] => true,
            _ => false,
        };

    /// <summary>Returns whether the command reads a Compose project's configuration, statistics or ports, or selects its files.</summary>
    public static bool IsComposeProjectRead(AnalyzedCommand command) => command.AppearsReadOnly
        && ListWords(command) is ["compose", .. var words]
        && words.Any(word => word.Split('=')[0] is "config" or "stats" or "port" or "--env-file" or "--project-directory");

    private static bool IsVolumeOption(string word) =>
        word is "--volume" or "--volumes" or "--volumes=true" || (word is ['-', not '-', ..] && word.Contains('v', StringComparison.Ordinal));

    private static string[] ListWords(AnalyzedCommand command) => command.Program is "docker" or "podman" or "docker-compose"
        ? ContainerSecretDetector.SkipGlobalOptions([.. command.Arguments.Select(word => word.Text)])
        : [];
}
