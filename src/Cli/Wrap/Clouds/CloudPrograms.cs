using System.Collections.Frozen;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Clouds;

/// <summary>Knows which of a cloud's programs get a drop-in, and which of their commands cannot run on a worker.</summary>
internal static class CloudPrograms
{
    /// <summary>The programs that reach a cloud, whether or not the inventory lists them.</summary>
    internal static readonly string[] WellKnown = ["aws", "az", "doctl", "gcloud", "gsutil", "hcloud", "rclone", "s3cmd", "terraform", "tofu"];

    // A cloud can list these to give them its login, but a script mostly uses them for local work.
    private static readonly FrozenSet<string> GeneralPrograms =
        "ansible ansible-playbook bash cavra curl dash docker dotnet env git jq make node npm npx perl php python ruby sh wget zsh"
            .Split(' ').ToFrozenSet(StringComparer.Ordinal);

    private static readonly string[] LocalSettings =
    [
        "aws configure", "aws login", "aws sso login", "aws eks update-kubeconfig", "az login", "az account set", "az aks get-credentials",
        "gcloud init", "gcloud auth login", "gcloud auth activate-service-account", "gcloud auth configure-docker", "gcloud config set",
        "gcloud config unset", "gcloud config configurations", "gcloud container clusters get-credentials", "hcloud context", "mc alias set",
    ];

    private static readonly string[] TerminalCommands =
        ["aws ssm start-session", "aws ecs execute-command", "gcloud compute ssh", "gcloud compute scp", "gcloud sql connect", "hcloud server ssh"];

    private static readonly string[] DirectoryCommands =
    [
        "terragrunt", "aws cloudformation package", "gcloud app deploy", "gcloud builds submit", "gcloud functions deploy",
    ];

    /// <summary>Lists the programs that get a drop-in because a cloud names them.</summary>
    internal static IEnumerable<string> List(IEnumerable<InventoryCloud> clouds) => clouds.SelectMany(cloud => cloud.Programs)
        .Where(name => name is [not ('.' or '-'), ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
        .Where(name => !GeneralPrograms.Contains(name.TrimEnd("0123456789.".ToCharArray()))).Distinct(StringComparer.Ordinal);

    /// <summary>Returns whether the call needs no cloud.</summary>
    internal static bool IsOffline(string program, string[] words) => (program, words) switch
    {
        (_, [] or ["--version" or "version" or "-version"] or ["help" or "completion", ..] or [.., "--help"]) => true,
        ("aws", [.., "help"]) => !words.Any(word => word.StartsWith('-') || word.Contains("://", StringComparison.Ordinal)),
        ("aws", ["configure", "get" or "list" or "list-profiles", ..]) => true,
        _ => false,
    };

    /// <exception cref="CliFailureException">The command would not do on a worker what it does here.</exception>
    internal static void Check(string program, IReadOnlyList<string> words, string cloud)
    {
        if (Find(LocalSettings, program, words) is { } setting)
            throw new CliFailureException($"`{setting}` changes local settings, which a worker never sees, so nothing was sent. Use options instead.");
        if (Find(TerminalCommands, program, words) is { } interactive)
            throw new CliFailureException($"`{interactive}` needs a terminal or a tunnel, so nothing was sent. Add the machine to Cavra as a host.");
        if (Find(DirectoryCommands, program, words) is { } packing)
        {
            throw new CliFailureException($"`{packing}` reads files that the command does not name, so nothing was sent. "
                + $"Use: {CliExecutable.Name} do {cloud} --folder DIR -- {packing} ...");
        }
    }

    /// <summary>Options, their values and a release track can precede a command.</summary>
    private static string? Find(string[] commands, string program, IReadOnlyList<string> words)
    {
        var starts = Enumerable.Range(0, words.Count).TakeWhile(start => start == 0 || CanPrecede(start - 1));
        var lines = starts.Select(start => $"{program} {string.Join(' ', words.Skip(start))} ").ToList();
        return Array.Find(commands, command => lines.Exists(line => line.StartsWith(command + " ", StringComparison.Ordinal)));

        bool CanPrecede(int index) => words[index] is ['-', ..] or "alpha" or "beta" || (index > 0 && words[index - 1].StartsWith('-'));
    }
}
