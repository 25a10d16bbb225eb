using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Grains.BreakGlass;

/// <summary>Builds a tenant's break-glass grants in known states.</summary>
internal static class BreakGlassGiven
{
    public const string Id = "bg-1";
    public static readonly DateTimeOffset T0 = new(2025, 11, 8, 13, 0, 0, TimeSpan.Zero);
    public static readonly DateTimeOffset End = T0.AddHours(2);
    public static readonly DateTimeOffset Due = T0.AddHours(24);
    public static readonly Actor Ada = Person("ada", "admin");
    public static readonly Actor Adam = Person("adam", "admin");
    public static readonly Actor Audrey = Person("audrey", "auditor");

    public static Actor Person(string name, params ImmutableArray<string> roles) => new() { Subject = name, Tenant = new("demo"), Roles = roles };

    public static ImmutableDictionary<string, BreakGlassItem> None { get; } = ImmutableDictionary<string, BreakGlassItem>.Empty;

    public static ImmutableDictionary<string, BreakGlassItem> After(
        this ImmutableDictionary<string, BreakGlassItem> items,
        params BreakGlassCommand[] commands
    )
    {
        foreach (var command in commands)
            if (BreakGlassMachine.HandleCommand(items, command) is { Change: not null, UpdatedItem: { } after })
                items = items.SetItem(after.BreakGlassId, after);
        return items;
    }

    public static BreakGlassCommand Ask(string id = Id, Actor? by = null, int hours = 2) =>
        new BreakGlassCommand.RequestAccess(id, by ?? Ada, "INC-1", "nobody is there", hours, T0);

    public static BreakGlassCommand Confirm(Actor? by = null, DateTimeOffset? at = null) => new BreakGlassCommand.Confirm(Id, by ?? Adam, at ?? T0);

    public static BreakGlassCommand Review(Actor? by = null, DateTimeOffset? at = null) =>
        new BreakGlassCommand.Review(Id, by ?? Audrey, "looked at it", at ?? T0);

    public static BreakGlassCommand Tick(DateTimeOffset at) => new BreakGlassCommand.Tick(Id, at);

    public static ImmutableArray<(string Name, ImmutableDictionary<string, BreakGlassItem> Items)> Situations { get; } =
    [
        ("never asked for", None),
        ("requested", None.After(Ask())),
        ("active", None.After(Ask(), Confirm())),
        ("expired, never confirmed", None.After(Ask(), Tick(End))),
        ("expired, review due", None.After(Ask(), Confirm(), Tick(End))),
        ("expired, review overdue", None.After(Ask(), Confirm(), Tick(End), Tick(Due))),
        ("reviewed", None.After(Ask(), Confirm(), Tick(End), Review(at: End))),
        ("requested while another waits for its review", None.After(Ask(), Ask("bg-0"), new BreakGlassCommand.Confirm("bg-0", Adam, T0))),
    ];
}
