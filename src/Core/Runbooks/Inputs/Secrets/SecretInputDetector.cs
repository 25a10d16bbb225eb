using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Inputs.Secrets;

/// <summary>Decides which inputs are secret.</summary>
public static partial class SecretInputDetector
{
    /// <summary>Returns whether the input is secret. Its name alone does not make it so if everyone knows the possible values.</summary>
    public static bool IsSecret(InputDeclaration input) => input.IsSecret ?? (!HasKnownValues(input) && IsSecretLikeName(input.Name));

    /// <summary>Lists the inputs whose values are sealed. A file is stored as it was uploaded, so new runbooks cannot take a secret one.</summary>
    public static ImmutableArray<string> ListSealedInputs(ImmutableArray<InputDeclaration> inputs) =>
        [.. inputs.Where(input => input.Type != InputType.File && IsSecret(input)).Select(input => input.Name)];

    /// <summary>
    /// Returns whether an input name suggests a secret. Matches <c>password</c> and <c>apiToken</c>, but not <c>password_file</c>.
    /// </summary>
    public static bool IsSecretLikeName(string name) => SecretNameRegex().IsMatch(name);

    internal static bool HasKnownValues(InputDeclaration input) => input.Type is InputType.Boolean or InputType.Hosts || !input.Enum.IsEmpty;

    /// <summary>Returns the names together with the arguments of included runbooks that contain one of their values.</summary>
    internal static HashSet<string> AddArguments(IEnumerable<string> names, ImmutableArray<InputDeclaration> arguments)
    {
        var secrets = names.ToHashSet(StringComparer.Ordinal);
        // An argument is declared after those that it refers to.
        foreach (var argument in secrets.Count == 0 ? [] : arguments)
        {
            if (InputTemplateParser.GetReferencedNames(RunbookArgumentResolver.GetRawValues(argument)).Any(secrets.Contains))
                secrets.Add(argument.Name);
        }

        return secrets;
    }

    /// <summary>Marks an input as secret if it declares nothing, and is the whole value of an included runbook's secret input.</summary>
    internal static InputDeclaration InheritSecrecy(InputDeclaration input, IEnumerable<InputDeclaration> arguments)
    {
        if (input is not { IsSecret: null, Type: InputType.String, Default: null } || HasKnownValues(input) || IsSecret(input))
            return input;
        var template = InputTemplateParser.FormatTemplate(input.Name);
        return arguments.Any(argument => argument.Value == template && IsSecret(argument)) ? input with { IsSecret = true } : input;
    }

    // Keep this pattern in sync with the copy in `src/Console/src/executions/values.ts`.
    [GeneratedRegex(
        "(password|passwd|passphrase|passcode|secret|token|(^|[_-])(pass|pwd)|(api|access|private|secret|auth|encryption)[_-]?key)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SecretNameRegex();
}
