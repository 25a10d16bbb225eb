using Cavra.Actors.Access;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Teams;

/// <summary>Defines and reads the policy's <c>access</c> list.</summary>
internal static class AccessRuleReader
{
    public const string Section = "access";

    private static readonly ValueShape RunbookShape = new TextShape(
        "A runbook ID, or the start of one followed by *.", RunbookIds.MaxLength, "^([A-Za-z0-9][A-Za-z0-9._-]*[*]?|[*])$",
        "a runbook ID such as rb-refund, or a pattern such as rb-pay-*");

    private static readonly ValueShape PermissionShape =
        new ChoiceShape("An action.", [.. Enum.GetValues<AccessPermission>().Select(permission => permission.ToWireName())]);

    private static readonly ValueShape EntryShape = new ObjectShape(
        "Gives a group access to targets and runbooks, and closes them to groups without such an entry.",
        new FieldShape("id", new TextShape("A stable, unique ID.", 64, "^[a-z0-9][a-z0-9.-]*$", "lowercase letters, digits, dots and dashes"), true),
        new FieldShape("group", new TextShape("A group or role, or account:NAME for a service account.", 256), true),
        new FieldShape("targets", new TextShape("A selector for hosts, clusters and databases, such as team=payments or pay-*.", 2000)),
        new FieldShape("runbooks", new ListShape("The runbooks.", RunbookShape, 1, 100)),
        new FieldShape("can", new ListShape("The actions that the group may take.", PermissionShape, 1, 5, Unique: true), true));

    public static FieldShape Field { get; } =
        new(Section, new ListShape("Access by team. Default: roles alone decide.", EntryShape, 0, AccessEntry.MaxPerPolicy));

    public static ImmutableArray<AccessRule> Read(RawMapReader policy, RunbookProblemCollector problems)
    {
        var rules = ImmutableArray.CreateBuilder<AccessRule>();
        foreach (var (index, map) in policy.GetList(Section).OfType<RawMap>().Index())
        {
            var entry = ReadEntry(new RawMapReader(map));
            var path = $"{Section}[{index}]";
            var terms = ParseSelector(entry.Targets ?? "");
            if (rules.Any(rule => rule.Entry.Id == entry.Id))
                problems.Add(map.Mark, path + ".id", $"Duplicate access entry ID {entry.Id}.");
            if (entry.Targets is not null && terms.IsEmpty)
                problems.Add(map["targets"]!.Mark, path + ".targets", "Use names (pay-1, pay-*), labels (team=payments, site=fra|ams) or all.");
            if (FindMissingField(entry) is { } problem)
                problems.Add(map.Mark, path, problem);
            rules.Add(new(entry, terms));
        }

        return rules.ToImmutable();
    }

    private static AccessEntry ReadEntry(RawMapReader reader) => new()
    {
        Id = reader.GetString("id")!,
        Group = reader.GetString("group")!,
        Targets = reader.GetString("targets"),
        Runbooks = [.. reader.GetStringList("runbooks").Select(pattern => RunbookIds.Normalize(pattern))],
        Can = [.. reader.GetStringList("can").Select(name => WireNames<AccessPermission>.Parse(name))],
    };

    private static string? FindMissingField(AccessEntry entry) => entry switch
    {
        { Targets: null, Runbooks.IsEmpty: true } => "An access entry needs targets, runbooks or both.",
        { Targets: null } when entry.Can.Contains(AccessPermission.RunCommands) => "run_commands needs targets.",
        { Runbooks.IsEmpty: true } when entry.Can.Contains(AccessPermission.EditRunbooks) => "edit_runbooks needs runbooks.",
        _ => null,
    };

    // Returns no terms if the selector is invalid.
    private static ImmutableArray<LabelSelectorTerm> ParseSelector(string selector)
    {
        var terms = ImmutableArray.CreateBuilder<LabelSelectorTerm>();
        var names = ImmutableArray.CreateBuilder<string>();
        foreach (var part in selector.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (LabelSelectorTerm.Parse(part) is { } term) terms.Add(term);
            else if (part is HostSelector.All or "*") names.Add("*");
            else if (InventoryHost.IsValidName(part.EndsWith('*') ? part[..^1] : part)) names.Add(part);
            else return [];
        }

        if (names.Count > 0) terms.Add(new(LabelSelectorTerm.NameKey, false, names.ToImmutable()));
        return terms.ToImmutable();
    }
}
