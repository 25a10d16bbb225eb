using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Implements <c>NOUN edit</c>, which changes only the settings that are named. It takes over the options of the resource's <c>add</c>
/// command that precede <c>--replace</c>. By default, <c>--some-name</c> sets the field <c>some_name</c>.
/// </summary>
internal abstract class ResourceEditCommand<T>(ResourceCommandFactory<T> resource)
    where T : ApiModel, IApiModel<T>
{
    private readonly Argument<string> _name = resource.CreateNameArgument();
    private readonly List<Option> _settings = [];
    private readonly Dictionary<Option<string[]>, Option> _settingByRemoval = [];

    private readonly Option<string[]> _unset = new("--unset")
    {
        Description = "Clear a setting or restore its default. Specify the option's name without the leading dashes (repeatable).",
        HelpName = "OPTION",
    };

    /// <summary>The fields that responses contain but requests do not accept.</summary>
    protected abstract string[] ReadOnlyFields { get; }

    /// <summary>The options that do not correspond to a single field, and therefore cannot be unset.</summary>
    protected virtual string[] CompoundOptions => [];

    /// <summary>Returns the field of an option whose name differs from the field's, otherwise null.</summary>
    protected abstract string? FindFieldName(string option);

    /// <summary>Prints the saved resource and returns the exit code.</summary>
    protected abstract Task<int> CompleteAsync(ApiCommandContext call, T saved, T former);

    /// <summary>Returns the object that holds an option's field.</summary>
    protected virtual ResourceSettings SelectOwner(ApiCommandContext call, ResourceSettings settings, string option) => settings;

    /// <summary>Returns whether an option takes <c>KEY=VALUE</c> entries, which are set and removed individually.</summary>
    protected virtual bool HasEntries(string option) => option is "--label" or "--input";

    protected virtual bool RemoveEntry(ResourceSettings owner, string field, string key) => owner.RemoveEntry(field, key);

    /// <summary>Reads an option that was specified. The change that it returns is applied again after a concurrent edit.</summary>
    protected virtual Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, T stored) =>
        Task.FromResult(option switch
        {
            Option<string[]> entries when HasEntries(option.Name) =>
                SetEntries(call, option, [.. ParseEntries(call, entries).Select(e => (e.Key, (ApiValue)e.Value))]),
            Option<string[]> list => SetField(call, option, call.GetValue(list)),
            Option<bool> flag => SetField(call, option, call.GetValue(flag)),
            Option<bool?> flag => SetField(call, option, call.GetValue(flag)),
            Option<int?> number => SetField(call, option, (long?)call.GetValue(number)),
            _ => SetField(call, option, call.GetValue((Option<string>)option)),
        });

    protected Action<ResourceSettings> SetField(ApiCommandContext call, Option option, ApiValue? value) =>
        settings => SelectOwner(call, settings, option.Name)[GetFieldName(option)] = value;

    protected Action<ResourceSettings> SetEntries(ApiCommandContext call, Option option, List<(string Key, ApiValue Value)> entries) => settings =>
    {
        foreach (var (key, value) in entries) SelectOwner(call, settings, option.Name).SetEntry(GetFieldName(option), key, value);
    };

    protected static List<(string Key, string Value)> ParseEntries(ApiCommandContext call, Option<string[]> option) =>
    [
        .. call.GetValue(option)!.Select(text => text.Split('=', 2) is [var key, var value]
            ? (key, value)
            : throw new CliFailureException(
                $"{option.Name} {text} must have the format KEY=VALUE. To remove an entry, use --remove-{option.Name[2..]} KEY.", ExitCodes.Usage)),
    ];

    protected static bool IsSpecified(ApiCommandContext call, string option) => call.Parsed.GetResult(option) is OptionResult { Implicit: false };

    /// <param name="add">A new instance of the resource's <c>add</c> command.</param>
    protected Command BuildCommand(CliContext context, string identity, Command add, params Option[] extraOptions)
    {
        var command = new Command(
            "edit",
            $"Change some of the {resource.Noun}'s settings\n"
                + "Settings that you do not name keep their values. KEY=VALUE options change only the keys that you name, and other repeatable "
                + "options replace their list. To turn a flag off, add `false` after it.") { _name };
        _settings.AddRange(add.Options.TakeWhile(option => option.Name != "--replace"));
        foreach (var option in _settings)
        {
            option.Required = false;
            option.Description = DefaultValueRemark.Replace(option.Description ?? "", "");
            if (option is Option<string> text) text.DefaultValueFactory = null;
            command.Add(option);
            if (!HasEntries(option.Name)) continue;
            var removal = new Option<string[]>("--remove-" + option.Name[2..])
            {
                Description = $"Remove the {option.Name} entry with this key (repeatable)",
                HelpName = "KEY",
            };
            _settingByRemoval[removal] = option;
            command.Add(removal);
        }

        _unset.AcceptOnlyFromAmong([.. _settings.Select(option => option.Name).Except(CompoundOptions).Select(name => name[2..])]);
        foreach (var option in extraOptions.Append(_unset)) command.Add(option);
        return command.WithApiHandler(context, identity, EditAsync);
    }

    /// <summary>Stores the changes. A resource that keeps data elsewhere can wrap this.</summary>
    protected virtual Task<(T Saved, T Former)> SaveAsync(
        ApiCommandContext call, string path, T stored, Action<ResourceSettings> change) =>
        ResourceUpdater.UpdateAsync(call, path, stored, ReadOnlyFields, change);

    private static BoundedRegex DefaultValueRemark => field ??= new(@" \(default[^)]*\)|; default: [^)]*");

    private string GetFieldName(Option option) => FindFieldName(option.Name) ?? option.Name[2..].Replace('-', '_');

    private async Task<int> EditAsync(ApiCommandContext call)
    {
        var specified = _settings.FindAll(option => IsSpecified(call, option.Name));
        var unset = _settings.FindAll(option => call.GetValue(_unset)?.Contains(option.Name[2..]) == true);
        if (specified.Intersect(unset).FirstOrDefault() is { } both)
            throw new CliFailureException($"specify either {both.Name} or --unset {both.Name[2..]}.", ExitCodes.Usage);
        List<Action<ResourceSettings>> changes = [.. ReadRemovals(call), .. unset.Select(option => SetField(call, option, null))];
        if (changes.Count + specified.Count == 0)
            throw new CliFailureException(
                $"specify a setting to change. To see the options: {CliExecutable.Name} {GetNoun(call)} edit --help", ExitCodes.Usage);

        var path = resource.GetResourcePath(call, call.GetValue(_name));
        var stored = await ReadStoredAsync(call, path);
        foreach (var option in specified) changes.Add(await ReadChangeAsync(call, option, stored));
        var (saved, former) = await SaveAsync(call, path, stored, settings => changes.ForEach(change => change(settings)));
        return await CompleteAsync(call, saved, former);
    }

    private IEnumerable<Action<ResourceSettings>> ReadRemovals(ApiCommandContext call) =>
        from pair in _settingByRemoval
        from key in call.GetValue(pair.Key) ?? []
        select (Action<ResourceSettings>)(settings =>
        {
            if (!RemoveEntry(SelectOwner(call, settings, pair.Value.Name), GetFieldName(pair.Value), key))
                throw new CliFailureException(
                    $"{pair.Key.Name} {key}: {call.GetValue(_name)} has no such entry, so nothing was changed. To see its settings: "
                        + $"{CliExecutable.Name} {GetNoun(call)} show {call.GetValue(_name)}");
        });

    private async Task<T> ReadStoredAsync(ApiCommandContext call, string path)
    {
        try
        {
            return await call.Api.SendAsync<T>(new(HttpMethod.Get, path), call.CancellationToken);
        }
        catch (CliFailureException error) when (error.Code == "not_found")
        {
            var name = call.GetValue(_name);
            throw new CliFailureException(
                $"not_found: there is no {resource.Noun} named {name}. To create it: {CliExecutable.Name} {GetNoun(call)} add {name}")
            { Code = error.Code };
        }
    }

    private static string GetNoun(ApiCommandContext call) => call.Parsed.CommandResult.Command.Parents.First().Name;
}
