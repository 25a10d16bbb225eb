using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Cli.Targets;

/// <summary>The options of a kind's <c>add</c> and <c>edit</c> commands, which follow from its fields.</summary>
/// <param name="entryExample">A label for error messages, such as <c>role=web</c>.</param>
internal sealed class TargetOptions<T>(TargetSchema<T> kind, string entryExample)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    private readonly List<(string Field, Option Option)> _options =
        [.. kind.Fields.Where(f => f.Option is not null).OrderBy(f => f.Option!.IsListedLast).Select(f => (f.Name, CreateOption(f)))];

    internal IEnumerable<Option> All => _options.Select(entry => entry.Option);

    internal Option<TValue> Get<TValue>(TargetField<T> field) => (Option<TValue>)_options.Find(entry => entry.Field == field.Name).Option;

    /// <summary>
    /// Returns the values by field name. Flags that are off and other unspecified options are left out, because a server of the previous
    /// release rejects fields that it does not know.
    /// </summary>
    internal Dictionary<string, object> ReadValues(ApiCommandContext call)
    {
        var values = new Dictionary<string, object>(StringComparer.Ordinal);
        foreach (var field in kind.Fields.Where(f => f.Option is not null))
        {
            object? value = field.Shape switch
            {
                BooleanShape => call.GetValue(Get<bool>(field)),
                IntegerShape => call.GetValue(Get<int?>(field)),
                ListShape => (call.GetValue(Get<string[]>(field)) ?? []).ToImmutableArray(),
                DictionaryShape => ReadEntries(call, Get<string[]>(field)),
                _ => call.GetValue(Get<string?>(field)),
            };
            if (TargetValues.IsSet(value)) values[field.Name] = value!;
        }

        return values;
    }

    private static Option CreateOption(TargetField<T> field)
    {
        var definition = field.Option!;
        Option option = field.Shape switch
        {
            BooleanShape => new Option<bool>(definition.Name),
            IntegerShape => new Option<int?>(definition.Name) { HelpName = definition.HelpName },
            ListShape or DictionaryShape => new Option<string[]>(definition.Name) { HelpName = definition.HelpName },
            ChoiceShape shape =>
                new Option<string?>(definition.Name) { HelpName = string.Join('|', shape.Choices) }.AcceptOnlyFromAmong(shape.Choices),
            _ => new Option<string?>(definition.Name) { HelpName = definition.HelpName },
        };
        option.Description = definition.Description;
        option.Required = field.IsRequired;
        if (definition.Alias is { } alias) option.Aliases.Add(alias);
        return option;
    }

    private ImmutableSortedDictionary<string, string> ReadEntries(ApiCommandContext call, Option<string[]> option)
    {
        var entries = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var text in call.GetValue(option) ?? [])
        {
            if (text.Split('=', 2) is not [var key, var value])
                throw new CliFailureException($"{option.Name} {text} must have the format KEY=VALUE, such as {entryExample}.", ExitCodes.Usage);
            entries.TryAdd(key, value);
        }

        return entries.ToImmutable();
    }
}
