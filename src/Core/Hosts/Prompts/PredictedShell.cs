using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>
/// The state that a queue is expected to have before each line, so that its diffs can be shown in advance. The host's bash computes the real
/// state, and a line whose prediction was wrong does not start.
/// </summary>
internal sealed class PredictedShell
{
    private const int MaxPredictedCommands = 20;
    private const int MaxKnownLength = 4096;

    private readonly SortedDictionary<string, ShellVariable> _variables = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unknown = new(StringComparer.Ordinal);
    private readonly string? _home;

    public PredictedShell(ShellLineRef shell, string? directory)
    {
        _home = shell.Home;
        Hosts = [.. shell.States.SelectMany(state => state.Hosts)];
        foreach (var values in shell.States.SelectMany(state => state.Variables).GroupBy(variable => variable.Name, StringComparer.Ordinal))
        {
            Set(values.MaxBy(value => (value.Problem is not null, value.SealedValue is not null, !value.IsSourced, value.Exported))!);
            if (values.Count() < shell.States.Length || values.Distinct().Count() > 1)
                _unknown.Add(values.Key);
        }
        if (directory is not null)
            Set(new(ShellVariable.Directory) { Value = directory });
    }

    /// <summary>The hosts on which earlier runs have left state.</summary>
    public ImmutableArray<string> Hosts { get; }

    public IEnumerable<ShellVariable> Variables => _variables.Values;

    /// <summary>Whether a queued line will set variables that it does not name.</summary>
    public bool HasUnknownNames { get; private set; }

    public bool Has(string name) => _variables.ContainsKey(name);

    public bool IsKnown(ShellVariable variable) => variable.SealedValue is null && !_unknown.Contains(variable.Name);

    public string? FindValue(string name) => _unknown.Contains(name) ? null : _variables.GetValueOrDefault(name)?.Value;

    public ImmutableArray<string> GetList(string name) => ShellStates.GetList(Variables, name);

    public void Advance(string text, PlannedLine line)
    {
        var block = ShellBlock.Analyze(PromptScript.ToScript(text));
        HasUnknownNames |= block.AssignsUnknownNames;
        Append(ShellVariable.Origins, line.Sources);
        Append(ShellVariable.Functions, block.Definitions);
        for (var count = 0; text.Length > 0 && count < MaxPredictedCommands; count++)
        {
            (var command, text) = text.Length > MaxKnownLength ? (text, "") : TypedLine.SplitFirst(text);
            if (command is not ['(', not '(', ..])
                Apply(command, isSecret: line.ReceivesSecrets || !line.Sources.IsEmpty);
        }
    }

    /// <summary>Returns the script if it is one simple command, with at most a fallback such as <c>|| exit</c>.</summary>
    private static StrictShellParseResult? ParseSimple(string command)
    {
        try
        {
            var script = StrictShellParser.Parse(command, isBash: true);
            var outer = script.Statements.FindAll(statement => statement is { IsNested: false, Joiner: not "||" });
            return outer is [{ IsCompound: false, IsPiped: false }] ? script : null;
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    // Other values could be mistaken for a template or for the end of the state.
    private static bool CanBeWritten(string value) => value.Length <= MaxKnownLength && !value.Any(char.IsControl)
        && !value.Contains("{{", StringComparison.Ordinal);

    private void Apply(string command, bool isSecret)
    {
        var block = ShellBlock.Analyze(PromptScript.ToScript(command));
        var script = ParseSimple(command);
        var words = script?.Statements.Find(statement => !statement.IsNested)!.Command?.Words.Select(Expand).ToArray() ?? [];
        var values = script?.Assignments.ToLookup(assignment => assignment.Name, Expand, StringComparer.Ordinal);
        var readsPrivate = Variables.Any(variable => variable.IsPrivate && block.MayRead(variable.Name));
        foreach (var name in block.Assigned.Keys.Except([ShellVariable.Directory, ShellVariableRules.PreviousDirectory, ShellVariable.Umask]))
        {
            var isPrivate = readsPrivate && block.Assigned[name] is null && !PrivateValues.IsSetting(name);
            var variable = new ShellVariable(name) { Exported = block.Exported.Contains(name) || IsExported(name), IsPrivate = isPrivate };
            if (command.StartsWith("unset ", StringComparison.Ordinal))
                Set(new(name));
            else if (isSecret || ShellVariableRules.IsSecretName(name))
                Set(variable with { SealedValue = "" });
            else
                SetOrForget(variable with { Value = values?[name].LastOrDefault() });
        }
        if (words is ["umask", { Length: 3 or 4 } mask] && mask.All(char.IsAsciiDigit))
            Set(new(ShellVariable.Umask) { Value = mask.PadLeft(4, '0') });
        else if (block.Assigned.ContainsKey(ShellVariable.Umask))
            SetOrForget(new(ShellVariable.Umask));
        if (words is ["cd" or "pushd" or "popd", ..] || (script is null && block.Assigned.ContainsKey(ShellVariable.Directory)))
            ChangeDirectory(words);
        foreach (var option in ShellOptions.ReadChanges([.. words.Select(word => word ?? "")]).Where(option => ShellOptions.IsOption(option.Name)))
            Set(option);
    }

    private bool IsExported(string name) => name == "PATH" || Has(ShellOptions.ExportAll) || _variables.GetValueOrDefault(name) is { Exported: true };

    private void ChangeDirectory(string?[] words)
    {
        var current = FindValue(ShellVariable.Directory);
        var stack = GetList(ShellVariable.Stack);
        var isStackKnown = !_unknown.Contains(ShellVariable.Stack);
        var target = words switch
        {
            ["cd"] => FindHome(),
            ["cd", "-"] => FindValue(ShellVariableRules.PreviousDirectory),
            ["cd" or "pushd", [not ('-' or '+'), ..]] or ["cd", "--", _] => words[^1],
            ["popd"] when isStackKnown => stack.FirstOrDefault(),
            _ => null,
        };
        var path = target is null or ['/', ..] ? target : $"{current ?? "unknown"}/{target}";
        var directory = path is ['/', ..] ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) : null;
        SetOrForget(new(ShellVariable.Directory) { Value = directory });
        SetOrForget(new(ShellVariableRules.PreviousDirectory) { Value = current, Exported = true });
        if (words is ["cd", ..])
            return;
        if (isStackKnown && current is not null && target is not null)
            Set(new(ShellVariable.Stack) { Items = words[0] == "pushd" ? stack.Insert(0, current) : stack.RemoveAt(0) });
        else
            SetOrForget(new(ShellVariable.Stack));
    }

    private string? FindHome() => Has("HOME") ? FindValue("HOME") : _home;

    private string? Expand(ShellVariableAssignment assignment) => assignment.IsList ? FindValue(assignment.Name) : Expand(assignment.Value);

    private string? Expand(UnexpandedWord word)
    {
        var parts = word.Pieces.Select(piece => piece switch
        {
            { Kind: ShellWordPieceKind.Literal } => piece.Text,
            { Kind: ShellWordPieceKind.Variable, Text: "HOME" } => FindHome(),
            { Kind: ShellWordPieceKind.Variable } => FindValue(piece.Text),
            { Kind: ShellWordPieceKind.Output, Command.Words: [{ Literal: "pwd" }] } => FindValue(ShellVariable.Directory),
            _ => null,
        }).ToList();
        return parts.Contains(null) ? null : string.Concat(parts);
    }

    private void Append(string name, IEnumerable<string> items) => Set(new(name) { Items = [.. GetList(name).Union(items, StringComparer.Ordinal)] });

    private void SetOrForget(ShellVariable variable)
    {
        Set(variable with { Value = variable.Value ?? "" });
        if (variable.Value is null)
            _unknown.Add(variable.Name);
    }

    private void Set(ShellVariable variable)
    {
        _unknown.Remove(variable.Name);
        _variables[variable.Name] = variable;
        if (ShellStates.IsDefaultSetting(variable))
            _variables.Remove(variable.Name);
        else if (!ShellStates.GetPlainValues(variable).All(CanBeWritten))
            _unknown.Add(variable.Name);
    }
}
