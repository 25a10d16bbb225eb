using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Defines <c>for_each</c>. The step's command is written out once for each item, so that policy and an approval cover every real command.
/// <see cref="StepData.LoopItems"/> narrows the step to the item that runs.
/// </summary>
internal static class StepLoop
{
    public const string Field = "for_each";

    /// <summary>The stored name of <c>{{item}}</c>. No step can have this ID.</summary>
    public const string Item = "steps.0.item";

    /// <summary>The kernel's limit for one argument, which a script is.</summary>
    public const int MaxScriptBytes = 131_071;

    private static readonly ValueShape Shape = new UnionShape(
        "Repeats the command or the nested steps for each item, as {{item}}, and stops at the first failure: a list input or output, or the items.",
        new ListShape("The items.", new CommandArgumentShape("An item.", 4096), 1, ListInputExpander.MaxItems),
        new TextShape("A list, such as {{inputs.names}}.", 256, "^\\{\\{.*\\}\\}$", "a list input or output, such as \"{{inputs.names}}\""));

    public static StepField Definition { get; } = new(
        Field, Shape, (step, reader) => step.ForEach = reader.GetStringOrList(Field), (json, step) => json.WriteStringArray(Field, step.ForEach))
    {
        EffectDescription = "the items",
        GetValues = step => step.ForEach,
        SetValues = (step, values) => step.ForEach = values,
        GetDisplayValues = LoopFormatter.DescribeItems,
    };

    /// <summary>Canonical JSON has the nested steps of a loop in a flat list, each with the loop's items and this key.</summary>
    public static StepField KeyDefinition { get; } = StepField.CreateStringField(
        "loop", new TextShape("The loop that the step belongs to.", RunbookStep.MaxStoredNameLength), s => s.LoopKey, (s, v) => s.LoopKey = v) with
    {
        IsStoredOnly = true,
    };

    /// <summary>Returns a template as its author has typed it.</summary>
    public static string FormatReference(string name) => name switch
    {
        Item => "{{item}}",
        StepOutputSubstitution.Timestamp => "{{run.timestamp}}",
        _ => InputTemplateParser.FormatTemplate(name),
    };

    /// <summary>Replaces the stored names in a message with those that an author types.</summary>
    public static string RestoreShortNames(string message) =>
        message.Replace(Item, "item", StringComparison.Ordinal).Replace(StepOutputSubstitution.Timestamp, "run.timestamp", StringComparison.Ordinal);

    /// <summary>Reads the steps that a source document nests under a loop. They take the loop's other fields as defaults.</summary>
    public static IEnumerable<RunbookStep> ReadNestedSteps(
        RawMapReader loop, string path, RunbookStep defaults, Func<RawMapReader, RunbookStep, RunbookStep> readStep)
    {
        defaults = defaults with { };
        foreach (var field in StepFieldDefinitions.All.Where(field => field.Name is "hosts" or "rollout" or "lock" or "become" or FailureField.Name))
            field.Read(defaults, loop);
        foreach (var (index, node) in loop.GetList(StepWave.Field).Index().Where(entry => entry.Item is RawMap))
        {
            var step = readStep(new RawMapReader((RawMap)node), defaults);
            step.ForEach = loop.GetStringOrList(Field);
            step.LoopKey = path;
            step.SourcePath = $"{path}.{StepWave.Field}[{index}]";
            if (loop.GetString("when") is { } when)
                step.When = step.When is { } own ? $"({when}) && ({own})" : when;
            yield return step;
        }
    }

    public static bool UsesItem(StepCommand command) => InputTemplateParser.GetReferencedNames(command.Argv).Contains(Item);

    /// <summary>Returns why the step cannot be repeated, or null.</summary>
    public static string? FindProblem(RunbookStep step, StepConnector? connector)
    {
        if (step.Ask is not null || connector is { SupportsScripts: false, RequiresDatabase: false })
            return "Only a command, a script or SQL can be repeated. For a request, use curl.";
        if (step.Command.Shell && ShebangInterpreter.FromScript(step.Command.Argv[0]) is { IsShell: false } interpreter)
            return $"A {interpreter.Program} script cannot be repeated. Write the command as a list of arguments.";
        if (step is not { Preview: null, Terminal: null })
            return "A repeated step cannot have a preview or a terminal.";
        if (step.LoopKey is null)
            return UsesItem(step.Command) || StepDirectory.ListNames(step).Contains(Item) ? null : "The command does not use {{item}}.";
        if (step is not { IsCleanup: false, Keep: [], Guard: null })
            return "A step inside a loop cannot have `always`, `keep` or `guard`. Put such a step after the loop.";
        return step.Rollback is { IsAutomatic: true } && connector is not { RequiresHosts: true }
            ? "Inside a loop, `rollback: auto` works only on hosts. A single step with `for_each` can have it for any target."
            : null;
    }

    /// <summary>Substitutes the values into a command or a rollback, and repeats it if it uses the item.</summary>
    public static StepCommand Substitute(
        StepConnector connector, StepCommand command, IReadOnlyDictionary<string, string> values, ImmutableArray<string> forEach)
    {
        if (forEach.IsDefaultOrEmpty || !UsesItem(command))
            return connector.SubstituteInputs(command, values);

        // An empty list skips the step, whose command is only displayed.
        var items = InputSubstitution.SubstituteInputs(forEach, values).DefaultIfEmpty("ITEM");
        var scope = SelectUsedValues(command, values);
        return connector.RequiresDatabase ? RepeatSql(connector, command, items, scope) : RepeatInScript(connector, command, items, scope);
    }

    /// <summary>Returns why the command cannot run with these values, or null.</summary>
    public static string? Validate(
        StepConnector connector, StepCommand command, IReadOnlyDictionary<string, string> values, ImmutableArray<string> forEach)
    {
        if (forEach.IsDefaultOrEmpty || !UsesItem(command))
            return connector.ValidateInputValues(command, values);

        var items = InputSubstitution.SubstituteInputs(forEach, values);
        if (items.Length > ListInputExpander.MaxItems)
            return $"for_each has {items.Length} items, but the limit is {ListInputExpander.MaxItems}";
        var scope = SelectUsedValues(command, values);
        foreach (var item in items)
        {
            scope[Item] = item;
            if (connector.ValidateInputValues(command, scope) is { } problem)
                return problem;
        }

        var repeated = Substitute(connector, command, values, forEach);
        if (repeated.Argv.Any(text => Encoding.UTF8.GetByteCount(text) > MaxScriptBytes))
            return $"the commands for {items.Length} items exceed 128 KiB. Shorten the command, or pass it the whole list";
        return connector.ValidateCommand(repeated);
    }

    /// <summary>Returns why the step cannot start in its directory with these values, for any item, or null.</summary>
    public static string? ValidateDirectory(string directory, IReadOnlyDictionary<string, string> values, ImmutableArray<string> forEach)
    {
        var command = new StepCommand { Argv = [directory] };
        if (forEach.IsDefaultOrEmpty || !UsesItem(command))
            return StepDirectory.Validate(directory, values);

        var scope = SelectUsedValues(command, values);
        foreach (var item in InputSubstitution.SubstituteInputs(forEach, values))
        {
            // A list that is not known yet has its own name as its item.
            scope[Item] = values.GetValueOrDefault(item) == item ? Item : item;
            if (StepDirectory.Validate(directory, scope) is { } problem)
                return problem;
        }

        return null;
    }

    /// <summary>Each item's check copies its values, so they must not include the whole list.</summary>
    private static Dictionary<string, string> SelectUsedValues(StepCommand command, IReadOnlyDictionary<string, string> values) =>
        InputTemplateParser.GetReferencedNames(command.Argv).SelectMany(name => ListInputExpander.GetValueKeys(name, values))
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(key => key, key => values[key], StringComparer.Ordinal);

    private static StepCommand RepeatSql(StepConnector connector, StepCommand command, IEnumerable<string> items, Dictionary<string, string> scope)
    {
        var statements = new List<string>();
        foreach (var (index, item) in items.Index())
        {
            scope[Item + index] = item;
            string Rename(string name) => InputTemplateParser.FormatTemplate(name == Item ? Item + index : name);
            statements.Add(InputTemplateParser.ReplaceTemplates(command.Argv[0], Rename).TrimEnd().TrimEnd(';'));
        }

        return connector.SubstituteInputs(command with { Argv = [SqlScript.JoinTexts(statements)] }, scope);
    }

    /// <summary>A script runs in a subshell for each item, so that its variables, options and <c>exit</c> mean what they do alone.</summary>
    private static StepCommand RepeatInScript(
        StepConnector connector, StepCommand command, IEnumerable<string> items, Dictionary<string, string> scope)
    {
        var shebang = command.Shell ? command.Argv[0][..ScriptInputFormatter.GetCodeStart(command.Argv[0])] : "";
        var stopsOnError = shebang.Split(' ').Any(word => word is ['-', not '-', ..] && word.Contains('e', StringComparison.Ordinal));
        var opening = stopsOnError ? "(\n" : "(set +e\n";
        var script = new StringBuilder(shebang).Append("set -e");
        // Validation refuses a script past the limit, so the rest need not be written.
        foreach (var item in items.TakeWhile(_ => script.Length <= MaxScriptBytes))
        {
            scope[Item] = item;
            var single = connector.SubstituteInputs(command, scope);
            script.Append('\n');
            if (single.Shell)
                script.Append(opening).Append(single.Argv[0][shebang.Length..].TrimEnd('\n')).Append("\n)");
            else
                script.AppendJoin(' ', single.Argv.Select(ShellQuoting.Quote));
        }

        return new() { Argv = [script.ToString()], Shell = true };
    }
}
