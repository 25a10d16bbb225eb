namespace Cavra.Actors.Assurance;

public sealed class DrillPlannerTests
{
    private static readonly DrillSchedule Schedule = DrillPlanner.CreateDefaultSchedule("s") with { Owner = "payments" };

    [Theory]
    [InlineData(-1, "needs_attention", 24 * 60)]
    [InlineData(0, "needs_attention", 24 * 60)]
    [InlineData(1, "due_soon", 60)]
    [InlineData(24, "due_soon", 24 * 60)]
    [InlineData(25, "healthy", 60)]
    [InlineData(2400, "healthy", 24 * 60)]
    public void StatusAndNextCheckDelay_DependOnTimeUntilNextDrill(int hours, string status, int minutes)
    {
        var schedule = Schedule with { NextDrillAt = AssuranceTestData.Now.AddHours(hours) };
        DrillPlanner.GetScheduleStatus(schedule, AssuranceTestData.Now).ShouldBe(status);
        DrillPlanner.GetNextCheckDelay(schedule, notified: true, AssuranceTestData.Now).ShouldBe(TimeSpan.FromMinutes(minutes));
    }

    [Theory]
    [InlineData("daily", "2026-01-02")]
    [InlineData("weekly", "2026-01-08")]
    [InlineData("monthly", "2026-02-01")]
    [InlineData("quarterly", "2026-04-01")]
    public void GetNextDrillTime_ReturnsOneCadenceAfterLastDrill(string cadence, string next) =>
        DrillPlanner
            .GetNextDrillTime(Schedule with { Cadence = cadence, LastDrillAt = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero) })
            .ShouldBe(DateTimeOffset.Parse(next + "T00:00:00Z"));

    [Fact]
    public void GetScheduleStatus_NoDrillDate_NeedsAttention()
    {
        DrillPlanner.GetScheduleStatus(Schedule, AssuranceTestData.Now).ShouldBe("needs_attention");
        DrillPlanner.GetNextCheckDelay(Schedule, notified: false, AssuranceTestData.Now).ShouldBe(TimeSpan.FromHours(1));
    }

    [Theory]
    [InlineData(-1, false, "", "deliver", "drill_due")]
    [InlineData(48, false, "", "suppress", "healthy_schedule")]
    [InlineData(48, true, "", "deliver", "forced")]
    [InlineData(-1, false, "maintenance", "suppress", "maintenance_window")]
    [InlineData(-1, true, "calendar", "suppress", "owner_calendar")]
    public void BuildNotificationPlan_SetsActionAndReasonForEachRoute(int hours, bool force, string window, string action, string reason)
    {
        ImmutableArray<TimeWindow> activeWindows = [new(AssuranceTestData.Now, AssuranceTestData.Now.AddHours(1))];
        var schedule = Schedule with
        {
            NextDrillAt = AssuranceTestData.Now.AddHours(hours),
            MaintenanceWindows = window == "maintenance" ? activeWindows : [],
            OwnerCalendar = window == "calendar" ? activeWindows : [],
        };
        var plan = BuildPlan(schedule, force);
        plan.RouteDecisions.ShouldAllBe(r => r.Action == action && r.Reason == reason);
        (plan.DeliverableRouteCount, plan.SuppressedRouteCount).ShouldBe(action == "deliver" ? (2, 0) : (0, 2));
        (plan.MaintenanceSuppressedCount, plan.CalendarSuppressedCount).ShouldBe((window == "maintenance" ? 2 : 0, window == "calendar" ? 2 : 0));
    }

    [Fact]
    public void BuildNotificationPlan_OwnerRoute_LimitsProvidersAndSetsEscalation()
    {
        var plan = BuildPlan(Schedule, false, ImmutableSortedDictionary<string, OwnerRoute>.Empty.Add("payments", new(["slack"], 30, "cab")));
        var route = plan.RouteDecisions.ShouldHaveSingleItem();
        (route.Provider, route.AcknowledgementMinutes, route.EscalationOwner).ShouldBe(("slack", 30, "cab"));
    }

    [Fact]
    public void BuildPackage_IgnoresAcknowledgementsBeforeNotification()
    {
        var plan = BuildPlan(Schedule, false);
        Acknowledgement CreateAcknowledgement(string provider, string state, int minutes) =>
            Acknowledgement.FromCommand(
                AssuranceNames.NotificationAck,
                new("a", "s", provider, "rm", state, "", "", ""),
                "rita",
                AssuranceTestData.Now.AddMinutes(minutes)
            );
        var package = AuditPackageBuilder.BuildPackage(
            "a1",
            "console",
            new(null, null, null),
            [plan],
            [CreateAcknowledgement("slack", "resolved", 1), CreateAcknowledgement("webhook", "acknowledged", -1)],
            AssuranceTestData.Now
        );
        (package.RouteCount, package.ResolvedCount, package.OutstandingCount, package.AlertLevel).ShouldBe((2, 1, 1, "critical"));
        package.Routes.Select(r => r.AcknowledgedBy).ShouldBe(["rita", ""]);
        AuditPackageBuilder
            .BuildPackage("a1", "console", new(null, "slack", null), [plan], [CreateAcknowledgement("slack", "resolved", 1)], AssuranceTestData.Now)
            .AlertLevel.ShouldBe("healthy");
    }

    private static NotificationPlan BuildPlan(DrillSchedule schedule, bool force, ImmutableSortedDictionary<string, OwnerRoute>? routes = null) =>
        DrillPlanner.BuildNotificationPlan(
            schedule,
            new(AssuranceTestData.Request, "gordn-1", AssuranceTestData.ToAllProviders, force, routes ?? ImmutableSortedDictionary<string, OwnerRoute>.Empty),
            ["slack", "webhook"],
            AssuranceTestData.Now
        );
}
