using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Inputs.Secrets;

/// <summary>
/// What a plan has in place of a secret input's value: a reference to the variable in which the step receives it, like a credential. A key
/// is the input's name, with a prefix if the value is quoted for another interpreter.
/// </summary>
public static partial class SecretPlaceholder
{
    /// <summary>
    /// The start of each variable's name, which scripts cannot assign. No other value may contain it, or it could take a secret to another place.
    /// </summary>
    internal const string VariablePrefix = ShellScriptParser.ReservedPrefix + "_secret_";

    private const string CredentialPrefix = "input.";

    public static bool IsInText(string text) => text.Contains(VariablePrefix, StringComparison.Ordinal);

    /// <summary>Returns the key of the secret that a credential ID stands for.</summary>
    public static string GetKey(string credentialId) => credentialId[CredentialPrefix.Length..];

    internal static string GetCredentialId(string key) => CredentialPrefix + key;

    internal static string GetVariable(string key) => VariablePrefix + key;

    internal static string Format(string key) => $"${{{GetVariable(key)}}}";

    /// <summary>Returns whether a template's value stands for a secret. The output of a step, whose name has dots, never does.</summary>
    internal static bool IsFor(string name, string value) =>
        IsInText(value) && value == Format(name) && !name.Contains('.', StringComparison.Ordinal);

    /// <summary>Converts each piece of a text: the placeholders by the name of their variable, and the text around them.</summary>
    internal static IEnumerable<string> ConvertPieces(string text, Func<string, string> convertText, Func<string, string> convertVariable) =>
        PlaceholderRegex().Split(text).Index()
            .Where(piece => piece.Item.Length > 0)
            .Select(piece => piece.Index % 2 == 0 ? convertText(piece.Item) : convertVariable(piece.Item));

    /// <summary>Turns arguments into a script, so that only the program itself gets the secret as an argument, and not ssh or sudo.</summary>
    internal static StepCommand ToScript(ImmutableArray<string> argv) =>
        new() { Argv = [string.Join(' ', argv.Skip(1).Select(QuoteWord).Prepend(QuoteProgram(argv[0])))], Shell = true };

    // Unquoted, the shell would read a name with an equals sign as an assignment.
    private static string QuoteProgram(string name) =>
        name.Contains('=', StringComparison.Ordinal) ? ShellQuoting.QuoteAlways(name) : ShellQuoting.Quote(name);

    private static string QuoteWord(string word) => IsInText(word)
        ? string.Concat(ConvertPieces(word, ShellQuoting.Quote, variable => $"\"${{{variable}}}\""))
        : ShellQuoting.Quote(word);

    [GeneratedRegex(@"\$\{(?<variable>" + VariablePrefix + @"[A-Za-z0-9_]+)\}", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PlaceholderRegex();
}
