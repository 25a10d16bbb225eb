namespace Cavra.Actors.Assurance;

public sealed class DrillTests
{
    private static readonly DrillSchedule Schedule = DrillPlanner.CreateDefaultSchedule("s") with { Owner = "payments" };

    [Theory]
    [InlineData(-1, "needs_attention", 24 * 60)]
    [InlineData(0, "needs_attention", 24 * 60)]
    [InlineData(1, "due_soon", 60)]
    [InlineData(24, "due_soon", 24 * 60)]
    [InlineData(25, "healthy", 60)]
    [InlineData(2400, "healthy", 24 * 60)]
    public void Status_FollowsTheNextDrill_AndSaysWhenToLookAgain(int hours, string status, int minutes)
    {
        var schedule = Schedule with { NextDrillAt = Given.Now.AddHours(hours) };
        DrillPlanner.GetScheduleStatus(schedule, Given.Now).ShouldBe(status);
        DrillPlanner.GetNextCheckDelay(schedule, notified: true, Given.Now).ShouldBe(TimeSpan.FromMinutes(minutes));
    }

    [Theory]
    [InlineData("daily", "2026-01-02")]
    [InlineData("weekly", "2026-01-08")]
    [InlineData("monthly", "2026-02-01")]
    [InlineData("quarterly", "2026-04-01")]
    public void NextDrill_IsOneCadenceAfterTheLast(string cadence, string next) =>
        DrillPlanner
            .GetNextDrillTime(Schedule with { Cadence = cadence, LastDrillAt = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero) })
            .ShouldBe(DateTimeOffset.Parse(next + "T00:00:00Z"));

    [Fact]
    public void ScheduleWithoutADate_NeedsAttention_AndIsLookedAtAfterAnHour()
    {
        DrillPlanner.GetScheduleStatus(Schedule, Given.Now).ShouldBe("needs_attention");
        DrillPlanner.GetNextCheckDelay(Schedule, notified: false, Given.Now).ShouldBe(TimeSpan.FromHours(1));
    }

    [Theory]
    [InlineData(-1, false, "", "deliver", "drill_due")]
    [InlineData(48, false, "", "suppress", "healthy_schedule")]
    [InlineData(48, true, "", "deliver", "forced")]
    [InlineData(-1, false, "maintenance", "suppress", "maintenance_window")]
    [InlineData(-1, true, "calendar", "suppress", "owner_calendar")]
    public void Route_IsDecidedWithItsReason(int hours, bool force, string window, string action, string reason)
    {
        ImmutableArray<TimeWindow> now = [new(Given.Now, Given.Now.AddHours(1))];
        var schedule = Schedule with
        {
            NextDrillAt = Given.Now.AddHours(hours),
            MaintenanceWindows = window == "maintenance" ? now : [],
            OwnerCalendar = window == "calendar" ? now : [],
        };
        var plan = Plan(schedule, force);
        plan.RouteDecisions.ShouldAllBe(r => r.Action == action && r.Reason == reason);
        (plan.DeliverableRouteCount, plan.SuppressedRouteCount).ShouldBe(action == "deliver" ? (2, 0) : (0, 2));
        (plan.MaintenanceSuppressedCount, plan.CalendarSuppressedCount).ShouldBe((window == "maintenance" ? 2 : 0, window == "calendar" ? 2 : 0));
    }

    [Fact]
    public void OwnersRoutes_NarrowProvidersAndSayWhoComesNext()
    {
        var plan = Plan(Schedule, false, ImmutableSortedDictionary<string, OwnerRoute>.Empty.Add("payments", new(["slack"], 30, "cab")));
        var route = plan.RouteDecisions.ShouldHaveSingleItem();
        (route.Provider, route.AcknowledgementMinutes, route.EscalationOwner).ShouldBe(("slack", 30, "cab"));
    }

    [Fact]
    public void AuditPackage_CountsOnlyWhatWasSaidSinceTheNotification()
    {
        var plan = Plan(Schedule, false);
        Acknowledgement Said(string provider, string state, int minutes) =>
            Acknowledgement.FromCommand(
                AssuranceNames.NotificationAck,
                new("a", "s", provider, "rm", state, "", "", ""),
                "rita",
                Given.Now.AddMinutes(minutes)
            );
        var package = AuditPackageBuilder.BuildPackage(
            "a1",
            "console",
            new(null, null, null),
            [plan],
            [Said("slack", "resolved", 1), Said("webhook", "acknowledged", -1)],
            Given.Now
        );
        (package.RouteCount, package.ResolvedCount, package.OutstandingCount, package.AlertLevel).ShouldBe((2, 1, 1, "critical"));
        package.Routes.Select(r => r.AcknowledgedBy).ShouldBe(["rita", ""]);
        AuditPackageBuilder
            .BuildPackage("a1", "console", new(null, "slack", null), [plan], [Said("slack", "resolved", 1)], Given.Now)
            .AlertLevel.ShouldBe("healthy");
    }

    private static NotificationPlan Plan(DrillSchedule schedule, bool force, ImmutableSortedDictionary<string, OwnerRoute>? routes = null) =>
        DrillPlanner.BuildNotificationPlan(
            schedule,
            new(Given.Request, "gordn-1", Given.ToAll, force, routes ?? ImmutableSortedDictionary<string, OwnerRoute>.Empty),
            ["slack", "webhook"],
            Given.Now
        );
}
