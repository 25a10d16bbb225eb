using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>Gives each line of a shell the state that can affect it: known values in its script, and all others when it starts (ADR 48).</summary>
internal sealed class PromptLinePlanner(AdHocCommand request)
{
    private const string UnknownOrigin = "eval \"$cavra_hidden\"";

    private readonly Dictionary<string, PredictedShell> _shells = new(StringComparer.Ordinal);
    private string? _previousShell;

    /// <summary>Why one of the lines cannot run, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Call it for each step in order.</summary>
    public RunbookStep AddState(RunbookStep step, AdHocCommand command)
    {
        if (command.Shell is not { } reference)
            return step;
        var isFirst = !_shells.TryGetValue(reference.Name, out var shell);
        shell ??= _shells[reference.Name] = new(SelectOwnStates(reference), reference.Directory ?? command.Cwd);
        var isTyped = step is { Copy: null, Command.Edit: null };
        var text = isTyped ? command.Text.Trim() : "";
        var rollback = isTyped && step.Rollback is { IsAutomatic: false } ? command.Rollback!.Trim() : null;
        var needs = new LineNeeds($"{text}\n{rollback}");
        var terminal = PlanTerminal(text, needs, shell, reference);
        terminal = terminal with { State = isFirst ? reference.States : PredictPrivateState(terminal.Line!, shell) };
        Problem ??= isTyped ? FindProblem(text, rollback, needs, shell) : FindFileProblem(step, shell);
        if (isTyped)
            step = AddScripts(step with { Cwd = GetDirectory(shell) }, text, rollback, terminal);

        shell.Advance(text, terminal.Line!);
        _previousShell = reference.Name;
        terminal = AddPrediction(terminal, text, shell);
        var isPlainRead = request is { RequiresProvenRead: true, Then.IsDefaultOrEmpty: true } && !PromptHooks.AreNeeded(terminal);
        return isPlainRead ? step : step with { Prompt = terminal };
    }

    private static string GetDirectory(PredictedShell shell) =>
        AdHocRunbookBuilder.ToLiteralDirectory(shell.FindValue(ShellVariable.Directory)) ?? "/work";

    /// <summary>Lets policy judge a queued line by the private values that it will receive. The real state replaces this one.</summary>
    private static ImmutableArray<ShellState> PredictPrivateState(PlannedLine line, PredictedShell shell)
    {
        var known = shell.Variables.Where(variable => variable.IsPrivate && shell.IsKnown(variable))
            .IntersectBy(line.Hidden.Select(hidden => hidden.Name), variable => variable.Name, StringComparer.Ordinal).ToImmutableArray();
        return known.IsEmpty ? default : [new() { Hosts = shell.Hosts, Variables = known }];
    }

    private static PlannedTerminal AddPrediction(PlannedTerminal terminal, string text, PredictedShell shell)
    {
        var prediction = new ShellView
        {
            Directory = shell.FindValue(ShellVariable.Directory),
            ChangesState = !terminal.Saves.IsEmpty,
            StopsOnError = shell.Has(ShellOptions.StopOnError),
        };
        var leaves = prediction.Directory is not null && PlainCommandParser.SplitArguments(text) is ["cd"] or ["cd", _];
        return terminal with { Line = terminal.Line! with { Prediction = prediction, LeavesDirectory = leaves } };
    }

    private static string? FindProblem(string text, string? rollback, LineNeeds needs, PredictedShell shell)
    {
        var block = ShellBlock.Analyze(PromptScript.ToScript(text));
        if (PromptScript.ListExpandedNames(rollback ?? "").FirstOrDefault(block.Assigned.ContainsKey) is { } own)
            return $"A rollback starts with the state before its line, so it cannot use ${own}. Set that in an earlier line.";
        return UnkeptStateFinder.FindProblem(text, block) ?? PromptLineRules.FindUnavailable(needs, shell.Variables);
    }

    private static string? FindFileProblem(RunbookStep step, PredictedShell shell) =>
        step.Command.Edit is { Version: FileEditCommand.NewVersion }
        && shell.Has(ShellVariable.Umask) && shell.FindValue(ShellVariable.Umask) != "0022"
            ? "The editor does not apply this shell's umask to a new file. Create the file first, with :now touch FILE."
            : null;

    private static ImmutableArray<string> ListSources(string text, ShellBlock block)
    {
        if (!block.AssignsUnknownNames)
            return [];
        var calls = new TypedLine(text).Calls.Where(call => call.Program is "source" or "." or "eval").ToList();
        return calls.Count == 0 ? [UnknownOrigin] : [.. calls.Select(call => FormatSource(call, text))];
    }

    private static string FormatSource(TypedCall call, string text) =>
        call is { Program: not "eval", Words: [_, var file, ..] } && NamedSourceFinder.IsNamedFile(call, text)
            ? "source " + text[file.Start..file.End]
            : UnknownOrigin;

    private static ImmutableArray<string> ListSaves(ShellBlock block, LineNeeds needs, PredictedShell shell)
    {
        (string Name, bool IsSaved)[] others =
        [
            (ShellVariable.Options, needs.SetsOptions),
            (ShellVariable.Stack, needs.UsesStack),
            (ShellVariable.Functions, block.Definitions.Count > 0),
            (ShellVariable.Exit, block.Calls.Overlaps(["exit", "exec", "logout", "set"]) || shell.Has(ShellOptions.StopOnError)),
        ];
        return [.. SharedTerminalBinder.ListSavedNames(block), .. others.Where(other => other.IsSaved).Select(other => other.Name)];
    }

    private static ImmutableArray<string> ListLoginNames(LineNeeds needs, List<string> outside)
    {
        var named = outside.Where(name => name == "PATH" ? needs.StartsNoProgram : ReadOnlyVariableRules.IsIgnoredByShell(name, []));
        if (needs.StartsNoProgram && needs.NeedsExport(new("PATH") { Value = "" }))
            named = named.Union(["PATH"], StringComparer.Ordinal);
        if (needs.UsesServerClient)
            named = named.Union(PromptHooks.ClientSettings, StringComparer.Ordinal);
        return needs.ReadsEverything ? [ShellVariable.Any, .. named] : [.. named];
    }

    /// <summary>Policy sees a sourced variable through the command that sourced it, and not as an assignment.</summary>
    private static bool IsWritten(ShellVariable variable, LineNeeds needs, PredictedShell shell)
    {
        var isSourcedSetting = variable.IsSourced && (needs.ReadsEverything || (variable.Name == "PATH" && !needs.StartsNoProgram));
        return shell.IsKnown(variable) && !variable.IsPrivate && !isSourcedSetting;
    }

    private static ShellVariable LimitExport(ShellVariable variable, LineNeeds needs) =>
        variable with { Exported = variable.Exported && needs.NeedsExport(variable) };

    /// <summary>The rest of an interrupted queue names its hosts, and must not be planned with the state of the others.</summary>
    private ShellLineRef SelectOwnStates(ShellLineRef shell)
    {
        var named = request.GetAllCommands().SelectMany(command => command.Hosts).ToHashSet(StringComparer.Ordinal);
        if (!named.IsSubsetOf(shell.States.SelectMany(state => state.Hosts)))
            return shell;
        return shell with { States = shell.States.RemoveAll(state => !named.Overlaps(state.Hosts)) };
    }

    private PlannedTerminal PlanTerminal(string text, LineNeeds needs, PredictedShell shell, ShellLineRef reference)
    {
        var block = ShellBlock.Analyze(PromptScript.ToScript(text));
        // An edit or upload has no text, and its path was resolved in the expected directory.
        var used = PromptLineRules.SelectUsed(needs, shell.Variables)
            .Where(variable => text.Length > 0 || (variable.Name == ShellVariable.Directory && shell.IsKnown(variable))).ToList();
        var hidden = used.FindAll(variable => !IsWritten(variable, needs, shell));
        var outside = needs.OutsideNames.Where(name => !shell.Has(name)).ToList();
        var awaitsSource = shell.HasUnknownNames && (needs.ReadsEverything || needs.UsesServerClient || outside.Count > 0);
        var usesSource = awaitsSource || hidden.Exists(variable => variable.IsSourced);
        var evaluated = hidden.Concat(awaitsSource ? outside.Select(name => new ShellVariable(name) { IsSourced = true }) : [])
            .Where(variable => !variable.IsSourced || (needs.Names(variable.Name) && variable.Name != "PATH"));
        var line = new PlannedLine
        {
            ReceivesState = awaitsSource || hidden.Count > 0,
            ReceivesSecrets = usesSource || hidden.Exists(variable => variable.SealedValue is not null),
            Hidden = [.. evaluated.Select(variable => new ShellVariable(variable.Name) { Exported = LimitExport(variable, needs).Exported })],
            Origins = usesSource ? shell.GetList(ShellVariable.Origins) : [],
            Sources = ListSources(text, block),
            LoginNames = reference.IsLogin ? ListLoginNames(needs, outside) : [],
            ReadsStatus = text.Contains("$?", StringComparison.Ordinal) || text.Contains("${?", StringComparison.Ordinal),
            Status = reference.Status ?? (_previousShell == reference.Name ? null : 0),
            UsesSystemPath = shell.Has("PATH") && !needs.StartsNoProgram && !used.Exists(variable => variable.Name == "PATH"),
        };
        return new()
        {
            Scope = reference.Name,
            Saves = text.Length == 0 ? [] : ListSaves(block, needs, shell),
            Expected = [.. used.Except(hidden).Select(variable => LimitExport(variable, needs))],
            Line = line,
        };
    }

    private RunbookStep AddScripts(RunbookStep step, string text, string? rollback, PlannedTerminal terminal)
    {
        var hasState = terminal.Expected.Any(variable => variable.Name != ShellVariable.Directory);
        if (rollback is not null && (hasState || step.Rollback!.Command.Shell))
            step = step with { Rollback = step.Rollback! with { Command = PromptScript.Create(rollback, terminal.Expected, "-e") } };
        // Every profile and every sudoers rule can allow plain words.
        if (!hasState && step.Command is { Shell: false, Argv: [not ("sleep" or "seq" or "expr") and var program, ..] }
            && (program == "kill" || !ProgramEnvironments.IsBuiltin(program)))
            return step;

        // An unset variable does no harm in a read, and many sourced files rely on one.
        var allowsUnset = (request.RequiresProvenRead && terminal.Saves.IsEmpty)
            || (!terminal.Line!.Sources.IsEmpty && PromptScript.ListExpandedNames(text).All(name => name is "HOME" or "VIRTUAL_ENV"));
        var stops = terminal.Expected.Any(variable => variable.Name == ShellOptions.StopOnError);
        var options = (stops, allowsUnset) switch
        {
            (true, true) => "-e +u",
            (true, false) => "-e",
            (false, true) => "+eu",
            _ => "+e",
        };
        return step with { Command = PromptScript.Create(text, terminal.Expected, options) };
    }
}
