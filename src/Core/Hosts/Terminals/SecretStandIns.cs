using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>
/// Lets policy read a script's secret inputs like other inputs, with a plain word as their value. Planning refuses a real value that policy
/// would treat differently. The result is only analyzed, never run.
/// </summary>
public static class SecretStandIns
{
    public const string PlainWord = "SECRET_INPUT";

    /// <summary>Returns the script with an assignment for each of the step's secret inputs that it uses and does not assign yet.</summary>
    /// <param name="getValue">Returns the value for a credential, to use in place of the plain word.</param>
    public static StepCommand Assign(StepCommand command, ImmutableArray<CredentialUse> credentials, Func<CredentialUse, string>? getValue = null)
    {
        if (!command.Shell || credentials.IsDefault || !credentials.Any(use => use.SealedValue is not null))
            return command;
        var script = command.Argv[0];
        var start = ScriptInputFormatter.GetCodeStart(script);
        var assignments = credentials
            .Where(use => use.SealedValue is not null && script.Contains($"${{{use.Env}}}", StringComparison.Ordinal))
            .Where(use => !script.Contains(use.Env + "='", StringComparison.Ordinal))
            .Select(use => $"{use.Env}={ShellQuoting.QuoteAlways(getValue?.Invoke(use) ?? PlainWord)}\n");
        return command with { Argv = [script.Insert(start, string.Concat(assignments))] };
    }
}
