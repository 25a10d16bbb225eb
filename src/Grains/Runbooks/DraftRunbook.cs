using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>
/// Loads an unsaved runbook from an editor so that its plan can be previewed. Inputs without a default get a placeholder value. A draft is
/// never started.
/// </summary>
internal static class DraftRunbook
{
    internal static CatalogEntry? Read(string text, IUsableRunbooks usable, DateTimeOffset now, out Refusal? refusal)
    {
        var loaded = RunbookLoader.Load(text, RunbookFormat.Yaml, usable);
        if (loaded.Runbook is not { } runbook)
        {
            refusal = Refusal.Of(
                ApiError.ValidationFailed,
                $"The draft is not a valid runbook: {string.Join("; ", loaded.Problems.Take(3).Select(p => p.Message))}"
            );
            return null;
        }

        refusal = null;
        return CatalogEntry.Of(runbook, text, now)! with
        {
            Runbook = runbook with { Inputs = [.. runbook.Inputs.Select(Named)], Arguments = [.. Arguments(runbook)] },
        };
    }

    /// <summary>
    /// Relaxes validation of the arguments that pass a placeholder input to a used runbook, because the placeholder may not be a valid
    /// value there.
    /// </summary>
    private static IEnumerable<InputDeclaration> Arguments(Runbook runbook)
    {
        var named = runbook.Inputs.Where(i => i.Default is null).Select(i => i.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var argument in runbook.Arguments)
        {
            var isNamed = named.Any(n => argument.Value?.Contains($"{{{{inputs.{n}}}}}", StringComparison.Ordinal) == true);
            if (isNamed) named.Add(argument.Name);
            yield return !isNamed ? argument
                : argument.Type == InputType.String ? argument with { Pattern = null, Enum = [] }
                : Named(argument with { Value = null, Default = null, Required = false });
        }
    }

    private static InputDeclaration Named(InputDeclaration input) =>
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
                    _ => $"<{input.Name}>",
                },
            };
}
