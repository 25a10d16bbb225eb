using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>A call of <c>docker compose</c> whose effect a host can report (ADR 49).</summary>
/// <param name="Project">The variables and options that select the project, as <c>select_project</c> in <c>containers.sh</c> takes them.</param>
/// <param name="Arguments">The words after the verb, as typed.</param>
public sealed record ComposeCall(string Project, string Verb, ImmutableArray<string> Arguments)
{
    private const string Timeout = "=t --timeout=";
    private const string UpOptions = $"d {Timeout} --detach --wait --wait-timeout= --pull= --scale= --no-deps --no-start --no-build --no-color "
        + "--quiet-pull --remove-orphans --force-recreate --no-recreate --always-recreate-deps";

    public ImmutableArray<string> Services { get; private init; } = [];

    public bool DeletesVolumes => Has("v") || Has("--volumes");

    public bool PullsEverything => Services.IsEmpty && (Verb == "pull" ? !Has("--policy") : GetValues("--pull").LastOrDefault() == "always");

    /// <summary>Whether the call names a project, but no file.</summary>
    public bool SelectsByName =>
        Project.Contains("--project-name=", StringComparison.Ordinal) && !Project.Contains("--file=", StringComparison.Ordinal);

    private ImmutableArray<(string Name, string Value)> Options { get; init; } = [];

    /// <param name="option">A long option, or the letter of a short one.</param>
    public bool Has(string option) => GetValues(option).Any();

    public IEnumerable<string> GetValues(string option) => Options.Where(each => each.Name == option).Select(each => each.Value);

    /// <summary>Reads the words after <c>docker compose</c>. Returns null for any other verb or option, such as <c>--build</c>.</summary>
    /// <param name="variables">The call's own environment, as <c>NAME=VALUE</c>.</param>
    internal static ComposeCall? Parse(string[] words, IEnumerable<string> variables)
    {
        var project = variables.ToList();
        while (words is [['-', ..] option, var next, ..])
        {
            var parts = option.Split('=', 2);
            if (FormatProjectOption(parts[0], parts.ElementAtOrDefault(1) ?? next) is not { } formatted)
                return null;
            project.Add(formatted);
            words = words[(3 - parts.Length)..];
        }

        if (words is not [var verb, .. var arguments] || GetOptions(verb) is not { } options || arguments.Contains("--"))
            return null;
        var match = new ReadOnlyCommandSyntax(options).MatchArguments([.. arguments.Select(word => new ShellWord(word))], out var parsed);
        if (match != ReadOnlyMatchResult.ReadOnly || !project.Concat(arguments).All(IsPlainWord))
            return null;
        var call = new ComposeCall(string.Join(' ', project), verb, [.. arguments])
        {
            Services = [.. parsed.Operands.Select(word => word.Text)],
            Options = [.. parsed.Options.Select(each => (each.Name, each.Value.Text ?? ""))],
        };
        var isDetached = call.Has("d") || call.Has("--detach") || call.Has("--wait") || call.Has("--no-start");
        return verb == "up" && !isDetached ? null : call;
    }

    internal static bool IsPlainWord(string word) =>
        word.Length is > 0 and <= 500 && word.All(c => char.IsLetterOrDigit(c) || "_-+=.,:/@".Contains(c, StringComparison.Ordinal));

    private static string? FormatProjectOption(string name, string value) => name switch
    {
        "-f" or "--file" when IsLocalFile(value) => $"--file={value}",
        "-p" or "--project-name" => $"--project-name={value}",
        "--env-file" when IsLocalFile(value) => $"{name}={value}",
        "--project-directory" or "--profile" or "--progress" or "--ansi" or "--parallel" => $"{name}={value}",
        _ => null,
    };

    private static bool IsLocalFile(string path) => path is not ("-" or "/dev/stdin") && !path.Contains(':', StringComparison.Ordinal);

    private static string? GetOptions(string verb) => verb switch
    {
        "up" => UpOptions,
        "pull" => "q --quiet --include-deps --ignore-buildable --ignore-pull-failures --policy=",
        "restart" => $"{Timeout} --no-deps",
        "start" => "--wait --wait-timeout=",
        "stop" => Timeout,
        "down" => $"v {Timeout} --volumes --remove-orphans --rmi=",
        _ => null,
    };
}
