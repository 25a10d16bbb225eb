using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>
/// Restores shell state by putting plain assignments before a command. Policy evaluates the same text that runs, so carried state can do
/// nothing that the command could not do by setting the variables itself. Functions, aliases and options are never restored.
/// </summary>
public static class ShellRestoreScript
{
    /// <summary>The predicted value of <see cref="ShellVariable.Any"/> after code that policy cannot inspect.</summary>
    internal const string HiddenCodeMarker = "hidden-code";

    /// <summary>Returns the environment variable that delivers a sealed variable's value, which therefore never appears in the script.</summary>
    public static string GetSecretVariableName(string name) => "cavra_secret_" + name;

    /// <summary>Returns the command with the state restored before it. An argument list becomes a script.</summary>
    public static StepCommand PrependState(StepCommand command, ImmutableArray<ShellVariable> variables)
    {
        if (variables.IsEmpty)
            return command;
        return InsertAfterShebang(command.Shell ? command.Argv[0] : FormatArguments(command.Argv), FormatState(variables));
    }

    /// <summary>Returns the command with the state as part of its text. Approvers see input values in place only if those come first.</summary>
    internal static StepCommand WriteState(StepCommand command, ImmutableArray<ShellVariable> variables)
    {
        if (command is not { Shell: true, Argv: [var script] } || variables.IsEmpty)
            return PrependState(command, variables);
        return command with { Argv = [script.Insert(ScriptInputFormatter.GetBodyStart(script), FormatState(variables))] };
    }

    /// <summary>Returns a script command with the text inserted at its start. The lines that choose its shell remain first.</summary>
    internal static StepCommand InsertAfterShebang(string script, string text)
    {
        if (AdHocScript.HasHeader(script))
            return new() { Argv = [script.Insert(AdHocScript.Header.Length, text)], Shell = true };
        var start = script.StartsWith("#!", StringComparison.Ordinal) ? (script + "\n").IndexOf('\n', StringComparison.Ordinal) : -1;
        return new() { Argv = [start < 0 ? text + script : $"{script[..start]}\n{text}{script[start..]}"], Shell = true };
    }

    internal static bool IsBashScript(StepCommand command) => command.Shell && ShebangInterpreter.FromScript(command.Argv[0])?.Program == "bash";

    // These builtins of a POSIX shell differ from the programs that the argument list would run.
    private static string FormatArguments(ImmutableArray<string> argv) =>
        ShellQuoting.FormatCommand(
            argv.SetItem(0, argv[0] switch { "echo" => "/bin/echo", "printf" or "test" => "/usr/bin/" + argv[0], var other => other }));

    // Change the directory first, because that sets OLDPWD.
    private static string FormatState(ImmutableArray<ShellVariable> variables) =>
        string.Concat(variables.OrderBy(v => v.Name != ShellVariable.Directory).Select(v => FormatAssignment(v) + "\n"));

    private static string FormatPush(string directory) => $"pushd -n -- {ShellQuoting.QuoteAlways(directory)} >/dev/null";

    internal static string FormatAssignment(ShellVariable variable)
    {
        var (name, export) = (variable.Name, variable.Exported ? "export " : "");
        return variable switch
        {
            // These two lines exist only in plans. They make policy assume the worst about names that are not known yet.
            { Name: ShellVariable.Any, Value: HiddenCodeMarker } => ". \"$cavra_earlier_steps\"",
            { Name: ShellVariable.Any } => "export \"$cavra_earlier_steps\"",
            { Name: ShellVariable.Directory, Value: ['~', '/', .. var path] } => $"cd ~/{ShellQuoting.QuoteAlways(path)} || exit",
            { Name: ShellVariable.Directory, Value: { } directory } => $"cd {ShellQuoting.QuoteAlways(directory)} || exit",
            { Name: ShellVariable.Umask, Value: { } mask } => $"umask {ShellQuoting.Quote(mask)}",
            { Name: ShellVariable.Stack } => string.Join('\n', ShellStates.GetPlainValues(variable).Reverse().Select(FormatPush)),
            { Name: ['(', .. var option, ')'] } when ShellOptions.IsOption(name) => option,
            { SealedValue: not null } => $"{export}{name}=\"${GetSecretVariableName(name)}\"\nunset {GetSecretVariableName(name)}",
            { Items.IsDefault: false } => $"{name}=({string.Join(' ', variable.Items.Select(ShellQuoting.QuoteAlways))})",
            { Value: { } value } => $"{export}{name}={ShellQuoting.QuoteAlways(value)}",
            _ => variable.Exported ? $"unset {name}\nexport {name}" : $"unset {name}",
        };
    }
}
