using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>The script of a line of <c>cavra shell</c>: the ad hoc header, the known state, a marker, and the line as typed.</summary>
public static partial class PromptScript
{
    private const string Marker = ScriptInputFormatter.PromptMarker;

    public static bool IsPromptLine(StepCommand command) => AdHocScript.IsPromptLine(command);

    /// <summary>Returns whether the line's first command uses the exit code of the previous line.</summary>
    public static bool TestsStatus(string text) => GetFirstCommand(text).Contains("$?", StringComparison.Ordinal);

    /// <summary>Returns whether a failure in an ad hoc script can have kept its later commands from running.</summary>
    public static bool CanSkipCommands(StepCommand command)
    {
        if (!AdHocScript.HasHeader(command) || IsPromptLine(command) || command.Argv[0].Contains("set +e", StringComparison.Ordinal))
            return false;
        var text = command.Argv[0][AdHocScript.Header.Length..];
        return RemoveLiterals(text).TrimEnd(';', '\n').AsSpan().ContainsAny(';', '\n')
            && new TypedLine(text).Calls is [_, .., { Program: not "exit" }];
    }

    /// <summary>Returns the names that the line's shell expands.</summary>
    public static IEnumerable<string> ListExpandedNames(string text) =>
        NameRegex().Matches(RemoveLiterals(text)).Select(match => match.Groups["name"].Value);

    public static IEnumerable<string> ListUnsetNames(StepCommand command) =>
        new TypedLine(GetTypedText(command)).Calls.Where(call => call.Program == "unset").SelectMany(call => call.Arguments);

    /// <summary>Removes comments and the text in which the shell expands nothing.</summary>
    public static string RemoveLiterals(string text) => LiteralRegex.Replace(text, match => match.Groups["kept"].Value);

    internal static string GetFirstCommand(string text) => RemoveLiterals(text).Split([";", "\n", "&&", "||", "& "], 2, StringSplitOptions.None)[0];

    /// <summary>Returns the bare text as a bash script, for analysis.</summary>
    internal static StepCommand ToScript(string text) => new() { Argv = ["#!/bin/bash\n" + text], Shell = true };

    /// <param name="options">The arguments of the <c>set</c> that precedes the text.</param>
    internal static StepCommand Create(string text, IEnumerable<ShellVariable> state, string options)
    {
        var restored = state.Where(variable => variable.Name is not (ShellVariable.Directory or ShellOptions.StopOnError))
            .OrderBy(variable => ShellOptions.IsOption(variable.Name));
        return new() { Argv = [$"{AdHocScript.Header}{FormatState(restored)}set {options}{Marker}{text}"], Shell = true };
    }

    internal static string FormatState(IEnumerable<ShellVariable> state) =>
        string.Concat(state.Select(variable => ShellRestoreScript.FormatAssignment(variable) + "\n"));

    internal static string GetTypedText(StepCommand command)
    {
        if (!command.Shell)
            return ShellQuoting.FormatCommand(command.Argv);
        return command.Argv[0].Split(Marker, 2)[^1];
    }

    internal static StepCommand EnsureScript(StepCommand command) => command.Shell ? command : Create(GetTypedText(command), [], "+e");

    /// <summary>Returns the command as if it had sourced the files and assigned the variables that it receives.</summary>
    /// <param name="received">The real variables, or none if they are not known yet.</param>
    internal static StepCommand ToPolicyCommand(StepCommand command, PlannedLine line, ImmutableArray<ShellVariable> received)
    {
        if (!line.ReceivesState)
            return command;
        var assignments = line.Hidden.Select(hidden => received.FirstOrDefault(real => real.Name == hidden.Name) is { Value: not null } known
            ? ShellRestoreScript.FormatAssignment(known with { Exported = hidden.Exported })
            : FormatUnknown(hidden));
        var state = string.Concat(line.Origins.Concat(assignments).Select(text => text + "\n"));
        return new() { Argv = [EnsureScript(command).Argv[0].Insert(AdHocScript.Header.Length, state)], Shell = true };
    }

    private static string FormatUnknown(ShellVariable variable) => variable.Name switch
    {
        ShellVariable.Directory => "cd \"$cavra_hidden\"",
        ['(', ..] => "",
        var name => $"{(variable.Exported ? "export " : "")}{name}=\"$cavra_hidden\"",
    };

    [GeneratedRegex(@"\$\{?#?(?<name>[A-Za-z_]\w*)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex NameRegex();

    private static BoundedRegex LiteralRegex => field ??= new(
        """<<-? *['"\\](?<end>\w+)['"]?(?<kept>[^\n]*)\n(.*?\n)??\t*\k<end>(?=\n|\z)|(?<kept>"(\\.|[^"\\])*"|(?<!<)<<-? *\w.*)|'[^']*'|\\.|\s#[^\n]*""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline, limitMs: 5000);
}
