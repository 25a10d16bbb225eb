using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Standing;

/// <summary>Lists every combination of inputs that a request for future runs allows. Values are JSON text.</summary>
/// <param name="given">The inputs that have one value.</param>
/// <param name="chosenByAlert">The inputs that a webhook fills from its alert.</param>
/// <param name="allowed">The values that the requester listed.</param>
public sealed class GrantInputExpander(
    ImmutableArray<InputDeclaration> declarations,
    ImmutableSortedDictionary<string, string> given,
    ImmutableArray<string> chosenByAlert,
    IReadOnlyDictionary<string, ImmutableArray<string>> allowed)
{
    /// <summary>The inputs whose values are not combinations that an approver must read, because the commands stay the same.</summary>
    public IReadOnlyList<string> HostOnlyInputs { get; init; } = [];

    /// <summary>The SQL parameters that can have any value, unless the requester or the runbook lists some.</summary>
    public IReadOnlyList<string> SqlOnlyInputs { get; init; } = [];

    /// <summary>The inputs that could have any value, and are not SQL parameters.</summary>
    public ImmutableArray<string> OpenInputs => [.. VaryingInputs.Where(name => ListValues(name).IsEmpty)];

    private IEnumerable<string> VaryingInputs => declarations
        .Where(input => input is { Required: true, Default: null } && !given.ContainsKey(input.Name))
        .Select(input => input.Name)
        .Union(chosenByAlert, StringComparer.Ordinal)
        .Union(allowed.Keys, StringComparer.Ordinal);

    public Refusal? FindRefusal()
    {
        if (OpenInputs is [_, ..] open)
        {
            return Refusal.Create(ApiError.GrantUnbounded, $"These inputs could have any value: {string.Join(", ", open)}. "
                + $"List their allowed values, as in `--allow {open[0]}=VALUE`, or give them an `enum` in the runbook.");
        }

        if (allowed.Keys.FirstOrDefault(given.ContainsKey) is { } repeated)
            return Refusal.Create(ApiError.InputsInvalid, $"The input {repeated} has a fixed value, so it cannot have a list of allowed values.");
        if (allowed.FirstOrDefault(input => input.Value.Length > 1 && input.Value.Any(OpenSqlInputs.IsPlaceholder)).Key is { } mixed)
            return Refusal.Create(ApiError.InputsInvalid, $"The input {mixed} can have any value or a list of values, but not both.");
        if (CountCombinations(VaryingInputs.Except(HostOnlyInputs, StringComparer.Ordinal)) <= GrantedRuns.MaxVariants)
        {
            return CountCombinations(VaryingInputs) <= GrantedRuns.MaxHostVariants
                ? null
                : Refusal.Create(ApiError.GrantUnbounded, $"Too many hosts are listed. Use a selector, as in `--allow {HostOnlyInputs[0]}=role=web`.");
        }

        return Refusal.Create(ApiError.GrantUnbounded,
            $"The inputs have more than {GrantedRuns.MaxVariants} combinations. Allow fewer values for {string.Join(", ", VaryingInputs)}.");
    }

    /// <summary>Returns the combinations. Call <see cref="FindRefusal"/> first, which bounds their number.</summary>
    public ImmutableArray<GivenInputs> Expand()
    {
        ImmutableArray<GivenInputs> combinations = [new(given.WithComparers(StringComparer.Ordinal))];
        foreach (var name in VaryingInputs)
            combinations = [.. from inputs in combinations from value in ListValues(name) select new GivenInputs(inputs.Json.SetItem(name, value))];
        return combinations;
    }

    private double CountCombinations(IEnumerable<string> names) => names.Aggregate(1d, (count, name) => count * ListValues(name).Length);

    private ImmutableArray<string> ListValues(string name)
    {
        if (allowed.TryGetValue(name, out var listed)) return listed;
        return declarations.FirstOrDefault(input => input.Name == name) switch
        {
            { Type: InputType.Boolean, Enum.IsEmpty: true } => ["true", "false"],
            { Enum.IsEmpty: true } when SqlOnlyInputs.Contains(name) => [OpenSqlInputs.PlaceholderJson],
            { Type: not InputType.List } input => [.. input.Enum.Select(value => JsonSerializer.Serialize(value, WireJson.Options))],
            _ => [],
        };
    }
}
