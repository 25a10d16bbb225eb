using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The directory, user and variables that a shell remembers. Each request states them in full, so policy and approvers see them.</summary>
internal sealed partial class HostShellState(ShellSettings settings, CommandSubmitter submitter)
{
    private const int MaxValueLength = 4096;

    private readonly SortedDictionary<string, string> _variables = new(StringComparer.Ordinal);
    private readonly HashSet<string> _exported = new(StringComparer.Ordinal);
    private string? _previousDirectory;

    /// <summary>The login directory, or null if it is unknown or differs between the hosts.</summary>
    internal string? Home { get; private set; }

    /// <summary>The working directory, or null for an unknown login directory.</summary>
    internal string? Directory { get; private set; }

    internal string? Become { get; set; }

    internal async Task ConnectAsync(ApiCommandContext call)
    {
        var homes = await new OutputReader(call, submitter).TryReadUnaskedAsync(CreateRequest("pwd"));
        if (homes?.Distinct(StringComparer.Ordinal).ToList() is [['/', ..] home])
            Directory = Home = home.TrimEnd('\n');
    }

    internal CommandOfHandRequest CreateRequest(string line) => new()
    {
        Command = AddVariables(line),
        Hosts = [settings.Target],
        Cwd = Directory,
        Become = Become,
        Timeout = settings.Timeout,
    };

    internal string ExpandHome(string line) => Home is null || Become is not null ? line : LineRewriter.ExpandHome(line, Home);

    /// <summary>Fills in the variables whose values need no quotes.</summary>
    internal string ExpandVariables(string line) => VariableRegex().Replace(line, match =>
        _variables.TryGetValue(match.Value.Trim('$', '{', '}'), out var value) && ShellQuoting.Quote(value) == value ? value : match.Value);

    /// <summary>Applies a single command that only changes the state. Returns false for any other text.</summary>
    internal async Task<bool> TryApplyAsync(ApiCommandContext call, string command)
    {
        var words = PlainCommandParser.SplitArguments(command)?.ToArray() ?? [];
        if (FindShellUser(words) is { } user)
            Become = user;
        else if (words is ["cd"] or ["cd", "-"])
            Enter(words.Length == 1 ? Home : _previousDirectory);
        else if (words is ["unset", .. var names])
            Array.ForEach(names, name => _variables.Remove(name));
        else if (words is ["export", var known] && _variables.ContainsKey(known))
            _exported.Add(known);
        else if (new TypedLine(command).Calls is [.., { Words: [{ Text: "cd", Start: 0 }, _] }])
            Enter(await ResolveDirectoryAsync(call, command));
        else
            return await TryAssignAsync(call, command);
        return true;
    }

    private static string? FindShellUser(string[] words) => words switch
    {
        ["sudo", "-i" or "-s" or "su" or "bash"] or ["sudo", "su", "-" or "-l"] => "root",
        ["sudo", "su" or "-iu" or "-su", _] or ["sudo", "su", "-" or "-l", _] or ["sudo", "-i" or "-s", "-u", _] => words[^1],
        ["sudo", "-u", var user, "-i" or "-s" or "bash"] => user,
        _ => null,
    };

    private static string GetCommonValue(List<string> outputs) => outputs.Distinct(StringComparer.Ordinal).ToList() switch
    {
        [{ Length: <= MaxValueLength } value] when !value.Contains("***", StringComparison.Ordinal) => value.TrimEnd('\n'),
        [_] => throw new CliFailureException($"a value is not remembered if it has a secret or over {MaxValueLength} characters. Use $(...) in the command."),
        _ => throw new CliFailureException("the result differs between the hosts, so it is not remembered. Use $(...) in the command."),
    };

    [GeneratedRegex(@"\$\{\w+\}|\$\w+", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex VariableRegex();

    [GeneratedRegex(@"\w+", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex NameRegex();

    private void Enter(string? directory)
    {
        _previousDirectory = Directory;
        Directory = directory;
    }

    private string AddVariables(string line)
    {
        var named = NameRegex().Matches(line.Contains('$', StringComparison.Ordinal) ? line : "").Select(match => match.Value);
        var used = named.Concat(_exported).Distinct(StringComparer.Ordinal).Where(_variables.ContainsKey);
        return string.Concat(used.Select(name => $"{(_exported.Contains(name) ? "export " : "")}{name}={ShellQuoting.Quote(_variables[name])}\n")) + line;
    }

    private async Task<string> ResolveDirectoryAsync(ApiCommandContext call, string command)
    {
        var reader = new OutputReader(call, submitter);
        var request = CreateRequest($"{command}\npwd");
        if (await reader.TryReadUnaskedAsync(request) is { } outputs)
            return GetCommonValue(outputs);
        // Checking is not worth an approval, because no command starts in a missing directory.
        if (PlainCommandParser.SplitArguments(command) is not [_, var path] || (Directory is null && !path.StartsWith('/')))
            return GetCommonValue(await reader.ReadAsync(request));
        var names = new Stack<string>();
        foreach (var name in (path.StartsWith('/') ? path : $"{Directory}/{path}").Split('/').Where(name => name is not ("" or ".")))
        {
            if (name == "..") names.TryPop(out _);
            else names.Push(name);
        }

        return "/" + string.Join('/', names.Reverse());
    }

    private async Task<bool> TryAssignAsync(ApiCommandContext call, string command)
    {
        var isExported = command.StartsWith("export ", StringComparison.Ordinal);
        var assignments = isExported ? command["export ".Length..].TrimStart() : command;
        var names = new TypedLine(assignments).AssignedNames;
        if (names.Count == 0 || !assignments.StartsWith(names[0] + "=", StringComparison.Ordinal))
            return false;
        var literals = PlainCommandParser.SplitArguments(assignments);
        var script = AddVariables(assignments);
        foreach (var (index, name) in names.Index())
        {
            var request = CreateRequest("");
            request.Command = LineRewriter.MarkAsInspection($"{script}\nprintf %s \"${name}\"");
            _variables[name] = literals?[index][(name.Length + 1)..] ?? GetCommonValue(await new OutputReader(call, submitter).ReadAsync(request));
            if (isExported) _exported.Add(name);
        }

        return true;
    }
}
