using Cavra.Actors.Client;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Chooses the inputs with which both releases plan a runbook: those of its last run, its defaults, or a valid sample.</summary>
internal static class SampleInputBuilder
{
    private static readonly string[] Samples = ["example", "1", "false", "/srv/example", "example.com", "192.0.2.1", "1.0.0", "https://example.com/"];

    /// <param name="host">A host of the environment, if it has any.</param>
    internal static ImmutableSortedDictionary<string, string> Build(Runbook runbook, ImmutableSortedDictionary<string, string> lastUsed, string? host)
    {
        var inputs = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        // Previewing with a file would extend the time for which the server keeps it.
        foreach (var input in runbook.Inputs.Where(input => input.Type != InputType.File))
        {
            IEnumerable<string> samples = input is not { Required: true, Default: null } ? []
                : input.Type == InputType.Hosts ? [host ?? "all"] : [.. input.Enum, .. Samples];
            var candidates = samples.Select(text => ((ApiValue)text).ToJsonString())
                .Select(json => input.Type == InputType.List ? $"[{json}]" : json);
            // The last run's hosts may belong to another environment.
            if (input.Type != InputType.Hosts && lastUsed.TryGetValue(input.Name, out var used)) candidates = candidates.Prepend(used);
            if (candidates.FirstOrDefault(json => IsValid(input, json)) is { } value) inputs[input.Name] = value;
        }

        return inputs.ToImmutable();
    }

    private static bool IsValid(InputDeclaration input, string json) =>
        InputValueValidator.ValidateInputs([input], new Dictionary<string, string>(StringComparer.Ordinal) { [input.Name] = json }).IsValid;
}
