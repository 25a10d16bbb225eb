using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Finds commands that print the credentials that containers receive: their environment variables, or Kubernetes Secrets.</summary>
internal static class ContainerSecretDetector
{
    private static readonly string[] ComposeValueOptions =
        ["-f", "--file", "-p", "--project-name", "--project-directory", "--env-file", "--profile", "--ansi", "--progress", "--parallel"];

    public static bool ShowsEnvironment(AnalyzedCommand command, CommandAnalysisResult facts) => command.Program is "docker" or "podman"
        && (InspectsEnvironment(command.Arguments)
            || (command.Arguments.Any(word => word.Text == "exec") && facts.Commands.Any(inner => IsEnvironmentPrinter(inner, command))));

    /// <summary>Finds <c>compose config</c>, unless it prints only names or writes to a file.</summary>
    public static bool ShowsComposeValues(AnalyzedCommand command)
    {
        var words = command.Arguments.Select(word => word.Text).ToArray();
        if (command.Program is "docker" or "podman" && SkipGlobalOptions(words) is ["compose", .. var rest])
            words = rest;
        else if (command.Program is not ("docker-compose" or "podman-compose"))
            return false;
        var all = words;
        while (words is [['-', ..] option, _, ..])
            words = words[(ComposeValueOptions.Contains(option) ? 2 : 1)..];
        if (command.AppearsReadOnly && ReadsOtherFiles(all[..^words.Length]))
            return true;
        if (ContainerRules.IsComposeProjectRead(command) && command.Arguments.SkipLast(words.Length).Any(word => word.Dynamic))
            return true;
        return words is ["config" or "convert", ..]
            && !words.Any(word => word is "-q" or "--quiet" or "--services" or "--images" or "--volumes" or "--profiles" or "-o" or "--output");
    }

    public static bool ReadsKubernetesSecret(AnalyzedCommand command) => command.Program is "kubectl" or "oc"
        && command.Arguments.SkipWhile(word => word.Text is not ("get" or "describe" or "extract")).Any(KubectlArguments.NamesSecrets);

    /// <summary>A format without an action, such as <c>json</c>, prints everything.</summary>
    public static bool SelectsEnvironment(string? format) =>
        format?.Contains("{{", StringComparison.Ordinal) != true || EnvironmentFieldRegex.IsMatch(format);

    public static string[] SkipGlobalOptions(string[] words)
    {
        var index = 0;
        while (words.ElementAtOrDefault(index) is ['-', ..] option)
            index += option is "-c" or "--context" or "-H" or "--host" or "--config" or "--log-level" ? 2 : 1;
        return [.. words.Skip(index)];
    }

    /// <summary>A project from the requester can print any variable in an error, and so can the first line of a file that has no variables.</summary>
    private static bool ReadsOtherFiles(string[] options)
    {
        var words = options.SelectMany(word => word is ['-', 'f', not '=', ..] ? ["-f", word[2..]] : word.Split('=', 2)).ToList();
        return words.Zip(words.Skip(1)).Any(pair => pair switch
        {
            ("-f" or "--file", var path) => path == "-" || ForeignProjectRegex.IsMatch(path),
            ("--env-file", var path) => !Path.GetFileName(path).Split('.').Contains("env"),
            _ => false,
        });
    }

    private static BoundedRegex ForeignProjectRegex => field ??= new(
        @":|^github\.com/|(^|/)(stdin|environ|cmdline|[0-9]+)$", RegexOptions.ExplicitCapture);

    private static bool IsEnvironmentPrinter(AnalyzedCommand inner, AnalyzedCommand client) =>
        inner.Program is "env" or "printenv" && client.Arguments.Any(word => word.Text == inner.Path);

    private static bool InspectsEnvironment(IReadOnlyList<ShellWord> arguments)
    {
        if (SkipGlobalOptions([.. arguments.Select(word => word.Text)]).Where(text => text is not ['-', ..]).ToList()
            is not (["inspect", ..] or ["container" or "image" or "service", "inspect", ..]))
            return false;
        var formats = arguments.TakeWhile(word => word.Text != "--")
            .Select((word, index) => FindFormat(word, arguments.ElementAtOrDefault(index + 1))).OfType<ShellWord>().ToList();
        return formats.Count == 0 || formats.Exists(format => format.Dynamic || SelectsEnvironment(format.Text));
    }

    private static ShellWord? FindFormat(ShellWord word, ShellWord next) => word.Text switch
    {
        "-f" or "-sf" or "--format" => next,
        ['-', 'f', ..] or ['-', 's', 'f', ..] => word,
        _ => word.Text.StartsWith("--format=", StringComparison.Ordinal) ? word : null,
    };

    /// <summary>Matches the environment, an object that contains it, and the whole document, which is <c>.</c> or <c>$</c>.</summary>
    private static BoundedRegex EnvironmentFieldRegex => field ??= new(
        @"Env|History|CreatedBy|CreateCommand|\.((Container)?Config|\w*Spec|TaskTemplate)\b(?!\.\w)|(?<!\w)\.(?!\w)|\$(?![\w.])",
        RegexOptions.ExplicitCapture);
}
