using Cavra.Actors.Sessions;

namespace Cavra.Actors.Targets;

/// <summary>Names a target in the inventory.</summary>
/// <param name="Kind">The kind of target.</param>
/// <param name="Name">The target's name, which is unique within its kind.</param>
[GenerateSerializer, Alias("cavra.target-reference"), Immutable]
public sealed record TargetReference(string Kind, string Name)
{
    /// <summary>The field with which steps, commands and searches name a target as <c>KIND/NAME</c>.</summary>
    public const string Field = "target";

    public const int MaxLength = 200;

    /// <summary>Reads <c>KIND/NAME</c>. Returns null for any other text.</summary>
    public static TargetReference? Parse(string? text)
    {
        if (text?.Split('/', 2) is not [{ Length: > 0 } kind, { Length: > 0 } name])
            return null;
        return kind.All(char.IsAsciiLetterLower) ? new(kind, name) : null;
    }

    /// <summary>Converts the fields of a step, command or search to references. Hosts are named by selectors instead.</summary>
    public static IEnumerable<TargetReference> FromFields(string? cluster, string? database, string? target)
    {
        if (cluster is not null)
            yield return new(TargetKindNames.Cluster, cluster);
        if (database is not null)
            yield return new(TargetKindNames.Database, database);
        if (Parse(target) is { } other)
            yield return other;
    }

    /// <summary>Returns the target that a displayed field of a step names, or null if it is another field.</summary>
    public static TargetReference? FromDisplayedField(NamedValue displayed)
    {
        if (displayed.Name == Field)
            return Parse(displayed.Value);

        // Details can follow the name.
        return displayed.Name is TargetKindNames.Cluster or TargetKindNames.Database ? new(displayed.Name, displayed.Value.Split()[0]) : null;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Kind}/{Name}";
}
