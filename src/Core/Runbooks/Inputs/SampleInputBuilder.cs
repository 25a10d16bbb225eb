using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>Chooses inputs for a plan that is only inspected: the given ones, the runbook's defaults, or valid samples.</summary>
public static class SampleInputBuilder
{
    private static readonly string[] Samples = ["example", "1", "false", "/srv/example", "example.com", "192.0.2.1", "1.0.0", "https://example.com/"];

    /// <param name="given">Values as JSON. A sample replaces one that cannot be used.</param>
    /// <param name="host">A host of the environment, if it has any.</param>
    /// <param name="needed">The inputs that get a value although they are not required.</param>
    public static ImmutableSortedDictionary<string, string> Build(
        Runbook runbook, ImmutableSortedDictionary<string, string> given, string? host, params IReadOnlyList<string> needed)
    {
        var inputs = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        // Previewing with a file would extend the time for which the server keeps it.
        foreach (var input in runbook.Inputs.Where(input => input.Type != InputType.File))
        {
            var needsValue = input.Default is null && (input.Required || given.ContainsKey(input.Name) || needed.Contains(input.Name));
            IEnumerable<string> samples = !needsValue ? [] : input.Type == InputType.Hosts ? [host ?? "all"] : [.. input.Enum, .. Samples];
            var candidates = samples.Select(text => $"\"{JsonEncodedText.Encode(text)}\"")
                .Select(json => input.Type == InputType.List ? $"[{json}]" : json);
            // The given hosts may belong to another environment.
            if (input.Type != InputType.Hosts && given.TryGetValue(input.Name, out var used) && used != GivenInputs.MaskJson)
                candidates = candidates.Prepend(used);
            if (candidates.FirstOrDefault(json => IsValid(input, json)) is { } value) inputs[input.Name] = value;
        }

        return inputs.ToImmutable();
    }

    private static bool IsValid(InputDeclaration input, string json) =>
        InputValueValidator.ValidateInputs([input], new Dictionary<string, string>(StringComparer.Ordinal) { [input.Name] = json }).IsValid;
}
