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

    // Editors and pagers run locally. Exporting these would only make every later read unproven.
    private static readonly string[] TerminalVariables = ["EDITOR", "VISUAL", "SYSTEMD_EDITOR", "PAGER", "SYSTEMD_PAGER"];

    private readonly SortedDictionary<string, string> _variables = new(StringComparer.Ordinal);
    private readonly HashSet<string> _exported = new(StringComparer.Ordinal);
    private readonly Stack<(string? User, string? Home, string? Directory, string? Previous)> _outerShells = new();
    private string? _previousDirectory;

    /// <summary>The current user's home directory, or null if it is unknown or differs between the hosts.</summary>
    internal string? Home { get; private set; }

    /// <summary>The working directory, or null for an unknown login directory.</summary>
    internal string? Directory { get; private set; }

    internal string? Become { get; private set; }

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

    internal string ExpandHome(string line) => Home is null ? line : LineRewriter.ExpandHome(line, Home);

    /// <summary>Fills in the variables whose values need no quotes.</summary>
    internal string ExpandVariables(string line) => VariableRegex().Replace(line, match =>
        _variables.TryGetValue(match.Value.Trim('$', '{', '}'), out var value) && ShellQuoting.Quote(value) == value ? value : match.Value);

    /// <summary>Applies a single command that only changes the state. Returns false for any other text.</summary>
    internal async Task<bool> TryApplyAsync(ApiCommandContext call, string command)
    {
        var words = PlainCommandParser.SplitArguments(command)?.ToArray() ?? [];
        if (UserSwitch.Parse(command, Become) is { Script: null } other)
            await SwitchUserAsync(call, other);
        else if (words is ["cd"] && Become is not null && Home is null)
            Enter(await ResolveDirectoryAsync(call, command));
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

    /// <summary>Returns to the previous user and directory. Returns false for the login user.</summary>
    internal bool TryLeaveUser()
    {
        if (!_outerShells.TryPop(out var outer))
            return false;
        (Become, Home, Directory, _previousDirectory) = outer;
        return true;
    }

    /// <summary>Returns null if the script starts in a home directory that is not known. As with sudo, it inherits no variables.</summary>
    internal async Task<CommandOfHandRequest?> CreateRequestAsync(ApiCommandContext call, UserSwitch other, string script)
    {
        var request = CreateRequest("");
        request.Command = script;
        request.Become = other.User;
        if (!other.IsLogin)
            return request;
        request.Cwd = await FindHomeAsync(call, other.User);
        return request.Cwd is null ? null : request;
    }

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

    private async Task SwitchUserAsync(ApiCommandContext call, UserSwitch other)
    {
        var home = await FindHomeAsync(call, other.User);
        _outerShells.Push((Become, Home, Directory, _previousDirectory));
        Become = other.User;
        Home = home;
        if (other.IsLogin && home is null)
            call.Printer.PrintStatus($"the home directory of {other.User} is not known, so the working directory is unchanged");
        else if (other.IsLogin)
            Enter(home);
    }

    /// <summary>Returns null if finding out would cost an approval, or if the hosts differ.</summary>
    private async Task<string?> FindHomeAsync(ApiCommandContext call, string user)
    {
        var request = new CommandOfHandRequest { Command = $"getent passwd {ShellQuoting.Quote(user)} | cut -d: -f6", Hosts = [settings.Target] };
        var homes = await new OutputReader(call, submitter).TryReadUnaskedAsync(request);
        return homes?.Distinct(StringComparer.Ordinal).ToList() is [['/', ..] home] ? home.TrimEnd('\n') : null;
    }

    private void Enter(string? directory)
    {
        _previousDirectory = Directory;
        Directory = directory;
    }

    private string AddVariables(string line)
    {
        var named = NameRegex().Matches(line.Contains('$', StringComparison.Ordinal) ? line : "").Select(match => match.Value);
        var used = named.Concat(_exported.Except(TerminalVariables)).Distinct(StringComparer.Ordinal).Where(_variables.ContainsKey);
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
