using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>
/// Loads an unsaved runbook from an editor so that its plan can be previewed. Inputs without a default get a placeholder value. A draft is
/// never started.
/// </summary>
internal static class DraftRunbookLoader
{
    internal static CatalogEntry? LoadDraft(string text, string? id, IUsedRunbookResolver usable, DateTimeOffset now, out Refusal? refusal)
    {
        var loaded = RunbookLoader.Load(text, RunbookFormat.Yaml, usable, id ?? RunbookIds.Unnamed);
        if (loaded.Runbook is not { } runbook)
        {
            refusal = Refusal.Create(
                ApiError.ValidationFailed,
                $"The draft is not a valid runbook: {string.Join("; ", loaded.Problems.Take(3).Select(p => p.Message))}"
            );
            return null;
        }

        refusal = null;
        return CatalogEntry.FromUnsavedRunbook(runbook, text, now);
    }

    internal static Runbook AddPlaceholders(Runbook runbook) => runbook with
    {
        Inputs = [.. runbook.Inputs.Select(WithPlaceholderDefault)],
        // A file has no placeholder.
        OptionalInputs = [.. runbook.Inputs.Select(input => input.Name)],
        Arguments = [.. RelaxPlaceholderArguments(runbook)],
    };

    /// <summary>
    /// Relaxes validation of the arguments that pass a placeholder input to a used runbook, because the placeholder may not be a valid
    /// value there.
    /// </summary>
    private static IEnumerable<InputDeclaration> RelaxPlaceholderArguments(Runbook runbook)
    {
        var placeholders = runbook.Inputs.Where(i => i.Default is null).Select(i => i.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var argument in runbook.Arguments)
        {
            var usesPlaceholder = placeholders.Any(n => argument.Value?.Contains($"{{{{inputs.{n}}}}}", StringComparison.Ordinal) == true);
            if (usesPlaceholder) placeholders.Add(argument.Name);
            yield return !usesPlaceholder ? argument
                : argument.Type == InputType.String ? argument with { Pattern = null, Enum = [] }
                : WithPlaceholderDefault(argument with { Value = null, Default = null, Required = false });
        }
    }

    private static InputDeclaration WithPlaceholderDefault(InputDeclaration input) =>
        input.Default is not null || input.Type is InputType.Hosts or InputType.File
            ? input
            : input with
            {
                Required = false,
                Pattern = null,
                Default = input.Enum is [var first, ..] ? first : input.Type switch
                {
                    InputType.Integer or InputType.Number => "1",
                    InputType.Boolean => "true",
                    InputType.List => $"[\"<{input.Name}>\"]",
                    _ when input.Pattern?.TrimStart('^') is ['/', ..] => $"/<{input.Name}>",
                    _ => $"<{input.Name}>",
                },
            };
}
