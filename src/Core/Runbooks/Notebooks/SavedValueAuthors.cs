using Cavra.Actors.Investigations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Tracks who chose a notebook's placeholder values, so that these people cannot approve a command that uses one.</summary>
public static class SavedValueAuthors
{
    /// <summary>Returns a value that a person saves in place of <paramref name="previous"/>.</summary>
    public static SavedValue CreateValue(NamedValue entered, string person, SavedValue? previous)
    {
        var saved = new SavedValue(entered.Name, entered.Value, null) { SetBy = [person], FormerlySetBy = previous?.FormerlySetBy ?? [] };
        if (previous is not { Value.Length: > 0 })
            return saved;
        return previous.Value == entered.Value
            ? saved with { SetBy = [.. previous.SetBy.Union([person], StringComparer.Ordinal)] }
            : saved with { FormerlySetBy = [.. previous.FormerlySetBy.Union(previous.SetBy, StringComparer.Ordinal)] };
    }

    /// <summary>Returns the people whose values a request to run a block contains. Values in variables are part of the shell state instead.</summary>
    public static ImmutableArray<ValueSupplier> FindSuppliers(CommandBlock block, AdHocCommand command, NotebookProgress progress)
    {
        string?[] texts = [command.Text, command.Rollback, command.Cluster, command.Namespace, command.Database, command.Target, .. command.Hosts];
        var request = string.Join('\n', texts);
        var names = block.Placeholders.Select(p => p.Name).Where(name => name[0] != '$').ToHashSet(StringComparer.Ordinal);
        var suppliers = new List<ValueSupplier>();
        foreach (var saved in progress.Values.Where(v => names.Contains(v.Name)))
        {
            var isUsed = saved.Value is { Length: > 0 } value && request.Contains(value, StringComparison.Ordinal);
            // An edited command cannot be distinguished from one that was filled in before the value changed.
            var isCurrent = command.Text == block.Command && (isUsed || saved.SealedValue is not null);
            var people = (isUsed ? saved.SetBy : []).Concat(isCurrent ? [] : saved.FormerlySetBy);
            suppliers.AddRange(people.Select(person => new ValueSupplier(person, $"<{saved.Name}>", true)));
        }

        return [.. suppliers.DistinctBy(s => s.Person, StringComparer.Ordinal)];
    }
}
