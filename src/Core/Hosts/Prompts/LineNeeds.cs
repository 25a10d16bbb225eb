using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>Decides which parts of a shell's state can affect a line. The line receives no others, so they cannot cost it its proof.</summary>
internal sealed partial class LineNeeds
{
    private static readonly FrozenSet<string> StandardNames =
        WordSet.FromText("HOME USER LOGNAME SHELL PWD OLDPWD HOSTNAME HOSTTYPE OSTYPE IFS TERM REPLY");

    private readonly string _text;
    private readonly ShellBlock _block;
    private readonly List<AnalyzedCommand> _calls;
    private readonly HashSet<string> _expanded;
    private readonly bool _readsBareNames;

    /// <param name="text">The line and its written rollback, as typed.</param>
    public LineNeeds(string text)
    {
        var script = PromptScript.ToScript(text);
        var facts = CommandAnalyzer.Analyze(script, isOnHosts: true);
        _text = text;
        _block = ShellBlock.Analyze(script);
        _calls = [.. facts.Commands.Where(call => call.Origin != CommandOrigin.StepShell)];
        _expanded = [.. ExpansionRegex().Matches(text).Select(match => match.Groups["name"].Value)];
        _readsBareNames = BareNameRegex.IsMatch(text);
        ReadsEverything = _block.AssignsUnknownNames || text.Contains("${!", StringComparison.Ordinal)
            || facts.Opaque.Any(entry => entry.Kind == OpaqueCommandKinds.DynamicProgram) || _calls.Exists(ProgramEnvironments.ReadsEverything);
    }

    /// <summary>Whether the line starts a program that may read any exported variable.</summary>
    public bool ReadsEverything { get; }

    public bool StartsNoProgram => PromptReadRules.StartsNoProgram(_calls);

    public bool UsesServerClient => _calls.Exists(call => call.BecomeUser is null && ProgramEnvironments.IsServerClient(call.Program));

    public bool SetsOptions => _block.RunsHiddenCode || _block.Calls.Overlaps(["set", "shopt"]);

    public bool UsesStack => _block.Calls.Overlaps(["pushd", "popd", "dirs"]);

    /// <summary>The expanded variables that only a profile or an earlier line can have set.</summary>
    public IEnumerable<string> OutsideNames => _expanded
        .Where(name => ShellVariableRules.CanCarry(name) && !StandardNames.Contains(name))
        .Where(name => name.Any(char.IsAsciiLetterUpper) || !_block.Assigned.ContainsKey(name))
        .Intersect(PromptScript.ListExpandedNames(_text), StringComparer.Ordinal).Order(StringComparer.Ordinal);

    public static LineNeeds ForStep(PlannedStep step) => step.Action is not StepAction.Run
        ? new(":")
        : new(PromptScript.GetTypedText(step.Command) + "\n" + GetRollbackText(step.Rollback));

    public bool Names(string name) => _expanded.Contains(name) || (_readsBareNames && _block.NamesVariable(name));

    public bool Uses(ShellVariable variable) => variable.Name switch
    {
        ShellVariable.Directory => true,
        ShellVariable.Umask => ReadsEverything || _calls.Exists(MayUseUmask),
        ShellVariable.Stack => UsesStack,
        ShellVariableRules.PreviousDirectory => _block.NamesVariable(variable.Name),
        ['(', ..] => ShellOptions.IsOption(variable.Name) && UsesOption(variable.Name),
        // The login profile may export a variable that a line has only assigned.
        var name => Names(name) || NeedsExport(variable) || _block.AssignsUnknownNames || (ReadsEverything && !name.Any(char.IsAsciiLetterLower))
            || _text.Contains("${!", StringComparison.Ordinal),
    };

    /// <summary>Returns whether the variable matters for more than the line's own expansions.</summary>
    public bool NeedsExport(ShellVariable variable)
    {
        if (ProgramEnvironments.AffectsEveryCommand(variable.Name))
            return true;
        var isReadByProgram = _calls.Exists(call => ProgramEnvironments.Reads(call.Program, variable.Name));
        return isReadByProgram || ((variable.Exported || ShellStates.IsUnset(variable)) && (ReadsEverything || Assigns(variable.Name)));
    }

    public bool Assigns(string name) => _block.Assigned.ContainsKey(name);

    /// <summary>Returns a function of an earlier line that this line calls, or null.</summary>
    public string? FindCall(IEnumerable<string> functions) => _block.RunsHiddenCode
        ? null
        : functions.FirstOrDefault(name => _block.Calls.Contains(name) && !_block.Definitions.Contains(name) && !ProgramEnvironments.IsBuiltin(name));

    private static string GetRollbackText(RollbackAction? rollback) =>
        rollback is { Automatic: false } ? PromptScript.GetTypedText(rollback.Command) : "";

    private static bool MayUseUmask(AnalyzedCommand call) => call.Program switch
    {
        "umask" => true,
        "rm" or "rmdir" or "mv" or "sed" or "chown" or "systemctl" or "sudo" => false,
        _ => !call.AppearsReadOnly && !ProgramEnvironments.IsBuiltin(call.Path),
    };

    private bool UsesOption(string option) => option switch
    {
        // A trace would print the values in a sourced file.
        "(set -o xtrace)" => !_block.RunsHiddenCode,
        _ when SetsOptions => true,
        ShellOptions.ExportAll => _block.AssignsUnknownNames || _block.Assigned.Count > 0,
        "(set -o noclobber)" => _text.Contains('>', StringComparison.Ordinal),
        _ => !option.Contains("glob", StringComparison.Ordinal) || _text.AsSpan().ContainsAny("*?[($"),
    };

    [GeneratedRegex(@"\$\{?[#!]?(?<name>[A-Za-z_]\w*)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ExpansionRegex();

    // Arithmetic, subscripts, appending and these builtins name variables without a dollar sign.
    private static BoundedRegex BareNameRegex => field ??= new(
        @"\(\(|\[\[|\$\[|\w\[|\$\{\w+:|\+=|\b(export|unset|let|declare|typeset|readonly)\s|(test|\[) -v ", RegexOptions.ExplicitCapture);
}
