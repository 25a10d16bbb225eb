using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Tests.BreakGlass;

/// <summary>Builds a tenant's break-glass grants in known states.</summary>
internal static class BreakGlassTestData
{
    public const string Id = "bg-1";
    public static readonly DateTimeOffset T0 = new(2025, 11, 8, 13, 0, 0, TimeSpan.Zero);
    public static readonly DateTimeOffset ExpiryTime = T0.AddHours(2);
    public static readonly DateTimeOffset ReviewDueTime = T0.AddHours(24);
    public static readonly Actor Ada = CreatePerson("ada", "admin");
    public static readonly Actor Adam = CreatePerson("adam", "admin");
    public static readonly Actor Audrey = CreatePerson("audrey", "auditor");

    public static Actor CreatePerson(string name, params ImmutableArray<string> roles) => new() { Subject = name, Tenant = new("demo"), Roles = roles };

    public static ImmutableDictionary<string, BreakGlassItem> NoGrants { get; } = ImmutableDictionary<string, BreakGlassItem>.Empty;

    public static ImmutableDictionary<string, BreakGlassItem> AfterCommands(
        this ImmutableDictionary<string, BreakGlassItem> items,
        params BreakGlassCommand[] commands
    )
    {
        foreach (var command in commands)
            if (BreakGlassMachine.HandleCommand(items, command) is { Change: not null, UpdatedItem: { } after })
                items = items.SetItem(after.BreakGlassId, after);
        return items;
    }

    public static BreakGlassCommand CreateRequestCommand(string id = Id, Actor? actor = null, int hours = 2) =>
        new BreakGlassCommand.RequestAccess(id, actor ?? Ada, "INC-1", "nobody is there", hours, T0);

    public static BreakGlassCommand CreateConfirmCommand(Actor? actor = null, DateTimeOffset? time = null) =>
        new BreakGlassCommand.Confirm(Id, actor ?? Adam, time ?? T0);

    public static BreakGlassCommand CreateReviewCommand(Actor? actor = null, DateTimeOffset? time = null) =>
        new BreakGlassCommand.Review(Id, actor ?? Audrey, "looked at it", time ?? T0);

    public static BreakGlassCommand CreateTickCommand(DateTimeOffset time) => new BreakGlassCommand.Tick(Id, time);

    public static ImmutableArray<(string Name, ImmutableDictionary<string, BreakGlassItem> Items)> Situations { get; } =
    [
        ("never asked for", NoGrants),
        ("requested", NoGrants.AfterCommands(CreateRequestCommand())),
        ("active", NoGrants.AfterCommands(CreateRequestCommand(), CreateConfirmCommand())),
        ("expired, never confirmed", NoGrants.AfterCommands(CreateRequestCommand(), CreateTickCommand(ExpiryTime))),
        ("expired, review due", NoGrants.AfterCommands(CreateRequestCommand(), CreateConfirmCommand(), CreateTickCommand(ExpiryTime))),
        ("expired, review overdue", NoGrants.AfterCommands(CreateRequestCommand(), CreateConfirmCommand(), CreateTickCommand(ExpiryTime), CreateTickCommand(ReviewDueTime))),
        ("reviewed", NoGrants.AfterCommands(
            CreateRequestCommand(), CreateConfirmCommand(), CreateTickCommand(ExpiryTime), CreateReviewCommand(time: ExpiryTime))),
        ("requested while another waits for its review", NoGrants.AfterCommands(CreateRequestCommand(), CreateRequestCommand("bg-0"), new BreakGlassCommand.Confirm("bg-0", Adam, T0))),
    ];
}
