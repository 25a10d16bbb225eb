using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Operations;

/// <summary>Converts operations on patterns and trees to items, one for each. <c>expand_item</c> in <c>patterns.sh</c> defines the actions.</summary>
internal static class ExpandedChangeItems
{
    /// <summary>The action for a git working tree. Its name is the user that runs git, and its source is an operand that may name files.</summary>
    public const string CheckoutAction = "checkout";

    private const string Permissions = "permissions";
    private const string AllPermissions = "all-permissions";
    private const string Extraction = "extract";

    /// <summary>Returns whether a host restores the item through descriptors, so that root can do that in another user's directory.</summary>
    public static bool IsTree(HostChangeItem item) => item.Action is Permissions or AllPermissions or Extraction;

    public static bool IsRecursive(HostChangeItem item) => item.Action == AllPermissions;

    public static HostChangeItem ToItem(HostOperation operation)
    {
        var target = operation.Target;
        var placement = new HostChangeItem("", target, operation.Name, operation.Source, operation.KeepsTargetLink);
        return operation.Kind switch
        {
            Edit when operation.Name.Length > 0 => new("backup", target, operation.Name),
            Copy => placement with { Action = operation.KeepsSourceLink ? "copy" : "copy-content" },
            Install => placement with { Action = "install" },
            Move => placement with { Action = "move" },
            HardLink => placement with { Action = "link" },
            Symlink => placement with { Action = "symlink", Source = PathPatternReader.HasWildcard(operation.Name) ? operation.Source : "" },
            Remove => new("remove", target),
            ChangeMode or ChangeOwner => new(operation.Has("R") ? AllPermissions : Permissions, target, KeepsLink: !operation.FollowsLink),
            MakeParents => new("parents", target),
            Extract => new(Extraction, target),
            Checkout => new(CheckoutAction, target, operation.Account ?? "", operation.Source),
            _ => HostChangeItems.ListSaved(operation with { IsExpandedOnHost = false }).Single(),
        };
    }

    /// <summary>A directory that the command makes and then fills is one new tree, so only its parents are saved on their own.</summary>
    public static ImmutableArray<HostOperation> JoinNewDirectories(ImmutableArray<HostOperation> operations)
    {
        var filled = operations.Where(operation => operation is { Kind: Extract } or { Kind: Copy, Name: "", KeepsSourceLink: true })
            .Select(operation => operation.Target).ToHashSet(StringComparer.Ordinal);
        return [.. operations.Select(Convert)];

        HostOperation Convert(HostOperation operation) =>
            operation.Kind == MakeDirectory && filled.Contains(operation.Target) ? operation with { Kind = MakeParents } : operation;
    }

    public static IEnumerable<string> Describe(HostChangeItem item) => item switch
    {
        { Action: Permissions } => [$"the owner and mode of {item.Target}"],
        { Action: AllPermissions } => [$"the owners and modes in {item.Target}"],
        { Action: CheckoutAction } =>
            [$"the commit that is checked out in {item.Target} and the local files that git replaces, but no builds or migrations"],
        { Action: "move" } => [item.Source, item.Target],
        _ => [item.Target],
    };
}
