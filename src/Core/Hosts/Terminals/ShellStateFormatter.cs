using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>Formats a step's shell state for approvers and for digests.</summary>
internal static class ShellStateFormatter
{
    // Shorter values would also match ordinary words of a message.
    private const int MinHiddenLength = 6;

    /// <summary>Returns a variable's name as it appears in messages.</summary>
    public static string DescribeName(string name) => name switch
    {
        ShellVariable.Any => "the shell state",
        ShellVariable.Directory => "the working directory",
        ShellVariable.Umask => "the umask",
        ShellVariable.Origins => "the sourced variables",
        ['(', .. var setting, ')'] => $"`{setting}`",
        _ => "$" + name,
    };

    /// <summary>Replaces the values that earlier steps computed with the names of their variables, for a message that will be stored.</summary>
    public static string HideValues(PlannedTerminal terminal, string message)
    {
        if (terminal.Line is { ReceivesState: false })
            return message;
        message = PrivateValues.Hide(terminal, message);
        var predicted = terminal.Expected.Concat(terminal.ExpectedChanges).Select(v => v.Value).ToHashSet(StringComparer.Ordinal);
        var values = new[] { terminal.State, terminal.Changes }.Where(states => !states.IsDefault).SelectMany(states => states)
            .SelectMany(state => state.Variables).SelectMany(v => ShellStates.GetPlainValues(v).Select(value => (v.Name, Value: value)))
            .Where(v => v.Name != ShellVariable.Origins && v.Value.Length >= MinHiddenLength && !predicted.Contains(v.Value));
        return values.OrderByDescending(v => v.Value.Length)
            .Aggregate(message, (text, v) => text.Replace(v.Value, "$" + v.Name, StringComparison.Ordinal));
    }

    /// <summary>Returns the state in which the step starts, as shell commands with secrets masked.</summary>
    public static ImmutableArray<string> FormatForDisplay(PlannedStep step) => step.Terminal switch
    {
        { Line: { } line } => [.. DescribeLine(line)],
        { State.IsDefault: false } terminal =>
        [
            .. terminal.State.Where(state => !state.Variables.IsEmpty).SelectMany(state => state.Variables.Select(FormatVariable)
                .Prepend(terminal.State.Length > 1 ? $"# on {RangeListFormatter.FormatNames(state.Hosts)}" : null).OfType<string>()),
        ],
        { Expected.IsEmpty: false } terminal => [$"from earlier steps: {string.Join(", ", terminal.Expected.Select(v => DescribeName(v.Name)))}"],
        _ => [],
    };

    /// <summary>Returns the state of the worker and of each host, as shell commands with secrets masked.</summary>
    public static ImmutableArray<string> FormatMachines(ImmutableArray<ShellState> states) =>
    [
        .. states.Where(state => !state.Variables.IsEmpty).SelectMany(state => state.Variables
            .Where(v => v.Name != ShellVariableRules.PreviousDirectory).Select(v => v.Problem is null ? FormatVariable(v) : $"# {DescribeName(v.Name)} is not available")
            .Prepend(state.Hosts.IsEmpty ? null : $"# on {RangeListFormatter.FormatNames(state.Hosts)}").OfType<string>()),
    ];

    /// <summary>Returns everything that determines how the step's state is restored and saved, including the encrypted values.</summary>
    public static ImmutableArray<string> FormatForDigest(PlannedStep step) => step.Terminal is not { } terminal ? [] :
    [
        string.Join(' ', terminal.Saves),
        string.Join(' ', terminal.Sources),
        string.Join(' ', terminal.FromWorker),
        .. FormatForDigest([new ShellState { Variables = terminal.Expected }, new ShellState { Variables = terminal.ExpectedChanges }]),
        .. terminal.Line is { } line ? EncodeLine(line) : FormatForDigest(terminal.State),
        .. terminal.Scope is { } scope ? [scope] : Array.Empty<string>(),
    ];

    /// <summary>Encodes states as a list in which every part has a count or a prefix, so that different states give different lists.</summary>
    public static ImmutableArray<string> FormatForDigest(ImmutableArray<ShellState> states) => states.IsDefault ? ["unknown"] :
    [
        FormatCount(states.Length),
        .. states.SelectMany(state => (IEnumerable<string>)
            [FormatCount(state.Hosts.Length), .. state.Hosts, FormatCount(state.Variables.Length), .. state.Variables.SelectMany(EncodeVariable)]),
    ];

    private static IEnumerable<string> DescribeLine(PlannedLine line)
    {
        foreach (var origin in line.Origins)
            yield return origin.StartsWith("source ", StringComparison.Ordinal) ? $"with the variables of: {origin}" : "with computed variables";
        if (!line.Hidden.IsEmpty)
            yield return $"from earlier lines: {string.Join(", ", line.Hidden.Select(variable => DescribeName(variable.Name)))}";
        if (line is { ReadsStatus: true, Status: { } status })
            yield return $"$? is {FormatCount(status)}";
        if (line.LoginNames.Contains(ShellVariable.Any))
            yield return "with the login profile";
    }

    /// <summary>A queue is approved before its state is known, so a line's digest covers what it may receive instead of the values.</summary>
    private static ImmutableArray<string> EncodeLine(PlannedLine line) =>
    [
        $"{line.ReceivesState} {line.ReceivesSecrets} {line.ReadsStatus} {line.UsesSystemPath} {FormatCount(line.Status ?? -1)}",
        line.LeavesDirectory ? line.Prediction.Directory! : "",
        .. new[] { line.Origins, line.Sources, line.LoginNames }.Select(list => string.Join('\n', list)),
        .. line.Hidden.SelectMany(EncodeVariable),
    ];

    private static IEnumerable<string> EncodeVariable(ShellVariable variable) =>
    [
        variable.Name,
        variable.Exported ? "exported" : "local",
        .. new[] { variable.Value, variable.SealedValue, variable.Problem }.Select(text => text is null ? "" : "=" + text),
        FormatCount(variable.Items.IsDefault ? -1 : variable.Items.Length),
        .. variable.Items.IsDefault ? [] : variable.Items,
    ];

    private static string FormatCount(int count) => count.ToString(CultureInfo.InvariantCulture);

    private static string FormatVariable(ShellVariable variable)
    {
        var target = (variable.Exported ? "export " : "") + variable.Name;
        return variable switch
        {
            { Name: ShellVariable.Directory, Value: { } directory } => $"cd {QuoteForDisplay(directory)}",
            { Name: ShellVariable.Umask, Value: { } mask } => $"umask {mask}",
            { SealedValue: not null } or { IsPrivate: true } => $"{target}=***",
            { StoredValue: not null } => $"{target}=(encrypted)",
            { Items.IsDefault: false } => $"{variable.Name}=({string.Join(' ', variable.Items.Select(QuoteForDisplay))})",
            { Value: { } value } => $"{target}={QuoteForDisplay(value)}",
            _ => $"unset {variable.Name}",
        };
    }

    /// <summary>Quotes a value on one line, so that it cannot imitate another variable or hide text from an approver.</summary>
    private static string QuoteForDisplay(string value) => !value.Any(IsInvisible) ? ShellQuoting.Quote(value)
        : "$'" + string.Concat(value.Select(c => c switch
        {
            '\n' => @"\n",
            '\t' => @"\t",
            '\\' or '\'' => $"\\{c}",
            _ => IsInvisible(c) ? string.Create(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}") : c.ToString(),
        })) + "'";

    private static bool IsInvisible(char c) => char.GetUnicodeCategory(c)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
