using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Preparation;

/// <summary>Validates a request's inputs and replaces the secret values with placeholders, before any other stage sees them.</summary>
internal sealed class SecretInputSealer(CompileRequest request, Runbook runbook, ImmutableArray<InputDeclaration> declarations)
{
    /// <summary>A worker refuses to mask a shorter value, which would hide ordinary output.</summary>
    private const int MinLength = 4;

    private readonly ImmutableArray<string> _names = SecretInputDetector.ListSealedInputs(declarations);

    /// <summary>Returns the runbook with each secret declared as a string, which its placeholder is.</summary>
    public static Runbook DeclareAsText(Runbook runbook, InputValidationResult inputs)
    {
        if (inputs.Secrets.Count == 0)
            return runbook;
        return runbook with { Inputs = [.. runbook.Inputs.Select(Declare)], Arguments = [.. runbook.Arguments.Select(Declare)] };

        InputDeclaration Declare(InputDeclaration input) => inputs.Secrets.ContainsKey(input.Name) ? input with { Type = InputType.String } : input;
    }

    public InputValidationResult ValidateAndSeal()
    {
        var inputs = InputValueValidator.ValidateInputs(declarations, request.InputsJson, request.FileSizes, runbook.Arguments);
        if (_names.IsEmpty)
            return inputs;
        // A repeated run brings the mask, because no run keeps a secret input for another.
        if (_names.Where(name => request.InputsJson.GetValueOrDefault(name) == GivenInputs.MaskJson).ToList() is [_, ..] masked)
        {
            var refused = AddProblems(inputs, masked, "is secret, so an earlier run's value cannot be reused. Provide it again.");
            return refused with { Missing = inputs.Missing.AddRange(masked) };
        }

        return inputs.IsValid ? Seal(inputs) : inputs;
    }

    private static bool CanMask(string value) => value.Trim('\r', '\n').EnumerateRunes().Count() >= MinLength;

    private static InputValidationResult AddProblems(InputValidationResult inputs, IEnumerable<string> names, string message) => inputs with
    {
        Problems = inputs.Problems.SetItems(names.Select(name => KeyValuePair.Create(name, ImmutableArray.Create(message)))),
    };

    private InputValidationResult Seal(InputValidationResult inputs)
    {
        // An empty value hides nothing, and neither does a short default, which the runbook shows.
        var given = _names.Where(name => inputs.Values[name] is not ("" or "[]"))
            .Where(name => request.InputsJson.ContainsKey(name) || CanMask(inputs.Values[name]))
            .ToList();
        if (given.FindAll(name => !CanMask(inputs.Values[name])) is [_, ..] tooShort)
            return AddProblems(inputs, tooShort,
                $"is secret, so it must have at least {MinLength} characters to be masked in output. If it is public, add `secret: false` to the input.");
        var secrets = SecretInputDetector.AddArguments(given, runbook.Arguments);
        if (SecretInputRules.FindMisuses(runbook, secrets).FirstOrDefault() is { } misuse)
            return AddProblems(inputs, [misuse.Name], $"cannot be kept secret in this runbook: {misuse.Message}");

        return inputs with
        {
            Values = inputs.Values.ToDictionary(
                input => input.Key, input => secrets.Contains(input.Key) ? SecretPlaceholder.Format(input.Key) : input.Value, StringComparer.Ordinal),
            Secrets = secrets.ToDictionary(name => name, name => inputs.Values[name], StringComparer.Ordinal),
            Fingerprints = secrets.ToDictionary(
                name => name, name => request.SecretCipher.ComputeFingerprint(runbook.RunbookId, name, inputs.Values[name]), StringComparer.Ordinal),
        };
    }
}
