using static Cavra.Actors.ApiHost.Tests.Assurance.AssuranceServerFixture;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

/// <summary>Tests part B of the assurance contract against a real HTTP receiver, from notification delivery to worker health.</summary>
public sealed class AssuranceDeliveryFlowTests(AssuranceServerFixture fixture) : IClassFixture<AssuranceServerFixture>
{
    private const string RecoveryMetadataKind = "go-backend-rollback-drill-connector-recovery";

    [Fact]
    public async Task DeliverNotification_OverdueDrill_TracksAndAuditsAcknowledgements()
    {
        var tenant = fixture.CreateTenant();
        (
            await tenant.Operator.PutAsync(
                DrillsPath + "/schedules/payments",
                new
                {
                    owner = "payments",
                    cadence = "weekly",
                    next_drill_at = "2020-01-01T00:00:00Z",
                }
            )
        )["status"].GetString().ShouldBe("needs_attention");
        var delivered = await tenant.PostJsonAsync(DrillsPath + "/deliver", new { schedule_id = "payments", retries = 0 });
        (GetTextAtPath(delivered, "plan.alert_level"), delivered.GetProperty("success").GetBoolean(), GetTextAtPath(delivered, "event_id")).ShouldBe(("critical", true, "payments"));
        GetTextAtPath(delivered, "plan.plan_id").ShouldMatch("^gordn-[0-9a-f]{16}$");
        GetTextAtPath(delivered, "plan_metadata.metadata_kind").ShouldBe("go-backend-rollback-drill-notification-plan");
        GetTextAtPath(delivered, "metadata.connector_delivery_source").ShouldBe("go_backend_rollback_drill_notification");
        delivered.GetProperty("delivery").GetProperty("deliveries").EnumerateArray().Select(d => GetTextAtPath(d, "provider")).ShouldBe(["slack", "webhook"]);
        delivered.GetRawText().ShouldNotContain("hidden");
        delivered.GetRawText().ShouldContain("/hook?REDACTED");

        (await FetchIntFieldAsync(tenant, DrillsPath + "/dashboard", "outstanding_acknowledgement_count")).ShouldBe(2);
        var acknowledged = await tenant.PostJsonAsync(DrillsPath + "/payments/acknowledgements", new { provider = "Slack", acknowledged_by = "rm" });
        (GetTextAtPath(acknowledged, "acknowledgement.acknowledgement_state"), GetTextAtPath(acknowledged, "acknowledgement.provider")).ShouldBe(("acknowledged", "slack"));
        (GetTextAtPath(acknowledged, "acknowledgement.acknowledged_by"), GetTextAtPath(acknowledged, "metadata.signer")).ShouldBe(("otto", "otto"), "who is signed in said it");
        GetTextAtPath(acknowledged, "acknowledgement.acknowledged_as").ShouldBe("rm");
        var bulkResult = await tenant.PostJsonAsync(
            DrillsPath + "/acknowledgements/bulk",
            new
            {
                acknowledged_by = "rm",
                acknowledgement_state = "resolved",
                routes = new[] { new { schedule_id = "payments", provider = "webhook" } },
            }
        );
        bulkResult.GetProperty("acknowledgement_count").GetInt32().ShouldBe(1);
        var dashboard = await tenant.GetJsonAsync(DrillsPath + "/dashboard");
        (GetTextAtPath(dashboard, "alert_level"), dashboard.GetProperty("notification_ack_count").GetInt32()).ShouldBe(("healthy", 2));

        var package = (await tenant.PostJsonAsync(DrillsPath + "/acknowledgements/audit-package", new { owner = "payments" })).GetProperty("audit_package");
        (
            package.GetProperty("route_count").GetInt32(),
            package.GetProperty("resolved_count").GetInt32(),
            package.GetProperty("outstanding_count").GetInt32()
        ).ShouldBe((2, 1, 0));
    }

    [Fact]
    public async Task WorkerRun_AcceptedRetryOfFailedDelivery_RetriesOnceAndRecovers()
    {
        var tenant = fixture.CreateTenant();
        fixture.Receiver.EnqueueResponse(503);
        var failed = await tenant.PostJsonAsync(AuditsPath, new { delivery_provider = "webhook", retries = 0, cadence = "hourly" });
        failed.GetProperty("success").GetBoolean().ShouldBeFalse();
        var delivery = GetTextAtPath(failed, "delivery_plan.delivery_id");
        (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-health", "connector_delivery_failure_count")).ShouldBe(1);
        (await tenant.GetJsonAsync(AuditsPath + "/worker-health")).GetRawText().ShouldNotContain(fixture.Receiver.Target);

        var policy = new { retry_delay_minutes = 0 };
        var plan = (await tenant.PostJsonAsync(AuditsPath + "/retry-plan", new { retry_policy = policy })).GetProperty("plan");
        (plan.GetProperty("retryable_count").GetInt32(), GetTextAtPath(plan.GetProperty("retry_decisions")[0], "delivery_id")).ShouldBe((1, delivery));
        var pending = await tenant.PostJsonAsync(AuditsPath + "/worker-run", new { execute = true, retry_policy = policy });
        GetTextAtPath(pending.GetProperty("retry_results")[0], "skipped").ShouldBe("approval_pending");
        var acknowledgePath = $"{AuditsPath}/retry-plans/{GetTextAtPath(plan, "retry_plan_id")}/acknowledgements";
        (await tenant.Operator.PostAsync(acknowledgePath, new { provider = "slack", acknowledged_by = "rm" })).Status.ShouldBe(404, "nothing failed there");
        var acknowledged = await tenant.PostJsonAsync(acknowledgePath, new { provider = "webhook", acknowledged_by = "rm" });
        var expectedAck = (GetTextAtPath(acknowledged, "acknowledgement.acknowledgement_id"), "otto");

        var runs = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ =>
                    tenant.Operator.PostAsync(
                        AuditsPath + "/worker-run",
                        new
                        {
                            execute = true,
                            retry_policy = policy,
                            retries = 0,
                        }
                    )
                )
        );
        runs.ShouldAllBe(r => r.Status == 200);
        runs.Select(r => GetTextAtPath(r.Json, "run.run_id")).Distinct().ShouldHaveSingleItem();
        runs.Count(r => r.Headers.GetValueOrDefault("Idempotent-Replayed") == "true").ShouldBe(3, "workers of one window are one run");
        runs[0].Json.GetProperty("retry_results")[0].GetProperty("delivery").GetProperty("success").GetBoolean().ShouldBeTrue(runs[0].Text);
        fixture.Receiver.Requests.Count(r => r.Body.Contains(delivery)).ShouldBe(2, "the failure and one retry");
        var retried = runs[0].Json.GetProperty("retry_results")[0];
        (GetTextAtPath(retried, "delivery_metadata.retry_acknowledgement_id"), GetTextAtPath(retried, "delivery_metadata.retry_accepted_by")).ShouldBe(expectedAck);
        var recovery = (await tenant.GetJsonAsync($"{DrillsPath}?metadata_kind={RecoveryMetadataKind}")).GetProperty("items").EnumerateArray().ShouldHaveSingleItem();
        GetTextAtPath(recovery, "delivery_id").ShouldBe(delivery);
        (GetTextAtPath(recovery, "connector_recovery.acknowledgement_id"), GetTextAtPath(recovery, "connector_recovery.acknowledged_by")).ShouldBe(expectedAck);
        recovery.GetProperty("connector_recovery").GetProperty("failed_delivery_ids")[0].GetString().ShouldBe(GetTextAtPath(failed, "metadata.session_id"));

        var health = await tenant.GetJsonAsync(AuditsPath + "/worker-health");
        health.GetRawText().ShouldNotContain(fixture.Receiver.Target, customMessage: "every viewer sees it");
        (GetTextAtPath(health, "alert_level"), health.GetProperty("connector_delivery_failure_count").GetInt32()).ShouldBe(("healthy", 0));
        var dashboard = await tenant.GetJsonAsync(AuditsPath + "/worker-dashboard");
        (GetTextAtPath(dashboard, "alert_level"), dashboard.GetProperty("retryable_count").GetInt32()).ShouldBe(("healthy", 0));
        (await FetchIntFieldAsync(tenant, DrillsPath + "/dashboard", "failed_acknowledgement_audit_delivery_count")).ShouldBe(0);
        (
            await FetchIntFieldAsync(
                tenant,
                $"{DrillsPath}?delivery_id={delivery}&connector_delivery_source=go_backend_rollback_drill_acknowledgement_audit",
                "total"
            )
        ).ShouldBe(2);
        (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-runs?dry_run=False", "total")).ShouldBe(2);
    }

    [Fact]
    public async Task WorkerRun_AfterRunsThatLeftAcceptedRetries_SendsEachOnceBeforeItsDelayEnds()
    {
        var tenant = fixture.CreateTenant();
        List<string> deliveries = [];
        for (var i = 0; i < 2; i++)
        {
            fixture.Receiver.EnqueueResponse(503);
            var failed = await tenant.PostJsonAsync(AuditsPath, new { delivery_provider = "webhook", retries = 0 });
            deliveries.Add(GetTextAtPath(failed, "delivery_plan.delivery_id"));
        }

        int CountRequests() => fixture.Receiver.Requests.Count(request => deliveries.Exists(request.Body.Contains));
        var plan = GetTextAtPath(await tenant.PostJsonAsync(AuditsPath + "/retry-plan", new { }), "plan.retry_plan_id");
        await tenant.PostJsonAsync($"{AuditsPath}/retry-plans/{plan}/acknowledgements", new { provider = "webhook", acknowledged_by = "rm" });
        await tenant.PostJsonAsync(AuditsPath + "/worker-run", new { execute = true, retry_policy = new { max_retry_attempts = 1 } });
        CountRequests().ShouldBe(2, "neither accepting nor a run with a lower limit sends anything");

        foreach (var expected in new[] { 3, 4, 4 })
        {
            await tenant.PostJsonAsync(AuditsPath + "/worker-run", new { execute = true, max_retry_deliveries = 1 });
            CountRequests().ShouldBe(expected);
        }

        GetTextAtPath(await tenant.GetJsonAsync(AuditsPath + "/worker-health"), "alert_level").ShouldBe("healthy");
    }

    [Fact]
    public async Task WorkerRun_EachRetryDecision_RetriesOnlyAcceptedOrResolved()
    {
        var tenant = fixture.CreateTenant();
        fixture.Receiver.EnqueueResponse(503);
        await tenant.PostJsonAsync(AuditsPath, new { delivery_provider = "webhook", retries = 0 });
        var policy = new { retry_delay_minutes = 0 };
        var plan = GetTextAtPath(await tenant.PostJsonAsync(AuditsPath + "/retry-plan", new { retry_policy = policy }), "plan.retry_plan_id");
        foreach (var state in new[] { "accepted", "deferred", "escalated", "dismissed", "resolved" })
        {
            var body = new { provider = "webhook", acknowledged_by = "rm", acknowledgement_state = state };
            var acknowledged = await tenant.PostJsonAsync($"{AuditsPath}/retry-plans/{plan}/acknowledgements", body);
            (GetTextAtPath(acknowledged, "acknowledgement.acknowledgement_state"), GetTextAtPath(acknowledged, "acknowledgement.acknowledged_by")).ShouldBe((state, "otto"));
            if (state is "accepted") continue;
            var run = await tenant.PostJsonAsync(AuditsPath + "/worker-run", new { execute = true, retry_policy = policy });
            var result = run.GetProperty("retry_results")[0];
            GetTextAtPath(result, "skipped").ShouldBe(state == "resolved" ? "" : "approval_pending", state);
        }
    }

    [Fact]
    public async Task AcceptRetryPlan_OlderThanLastAttempt_Returns409()
    {
        var tenant = fixture.CreateTenant();
        fixture.Receiver.EnqueueResponse(503).EnqueueResponse(503);
        await tenant.PostJsonAsync(AuditsPath, new { delivery_provider = "webhook", retries = 0 });
        var policy = new { retry_delay_minutes = 0 };
        var outdatedPath = await CreatePlanAndGetAckPathAsync();
        var accepted = new { provider = "webhook", acknowledged_by = "rm" };
        await tenant.PostJsonAsync(outdatedPath, accepted);
        var run = await tenant.PostJsonAsync(AuditsPath + "/worker-run", new { execute = true, retry_policy = policy, retries = 0 });
        run.GetProperty("retry_results")[0].GetProperty("delivery").GetProperty("success").GetBoolean().ShouldBeFalse();

        var late = await tenant.Operator.PostAsync(outdatedPath, accepted);
        (late.Status, late.Code).ShouldBe((409, "retry_plan_outdated"), late.Text);
        (await FetchIntFieldAsync(tenant, $"{DrillsPath}?metadata_kind=go-backend-rollback-drill-acknowledgement-audit-delivery-retry-ack", "total")).ShouldBe(1);

        await tenant.PostJsonAsync(outdatedPath, new { provider = "webhook", acknowledged_by = "rm", acknowledgement_state = "dismissed" });
        await tenant.PostJsonAsync(await CreatePlanAndGetAckPathAsync(), accepted);

        async Task<string> CreatePlanAndGetAckPathAsync()
        {
            var plan = await tenant.PostJsonAsync(AuditsPath + "/retry-plan", new { retry_policy = policy });
            return $"{AuditsPath}/retry-plans/{GetTextAtPath(plan, "plan.retry_plan_id")}/acknowledgements";
        }
    }

    [Fact]
    public async Task DeliverHealthAlert_WithinSuppressionWindow_IsSentOnlyIfForced()
    {
        var tenant = fixture.CreateTenant();
        var path = AuditsPath + "/worker-health-alerts/deliver";
        var first = await tenant.PostJsonAsync(path, new { provider = "webhook" });
        (GetTextAtPath(first, "health.alert_level"), first.GetProperty("success").GetBoolean()).ShouldBe(("critical", true));
        var id = GetTextAtPath(first, "health.health_id");
        var again = await tenant.PostJsonAsync(path, new { });
        GetTextAtPath(again, "health.health_id").ShouldBe(id);
        (FormatProviders(again, "selected_providers"), GetTextAtPath(again.GetProperty("plan").GetProperty("suppressed_providers")[0], "provider")).ShouldBe(
            ("slack", "webhook")
        );
        FormatProviders(await tenant.PostJsonAsync(path, new { provider = "webhook", force = true }), "selected_providers").ShouldBe("webhook");

        (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-health-alert-dashboard", "outstanding_acknowledgement_count")).ShouldBe(1);
        await tenant.PostJsonAsync($"{AuditsPath}/worker-health-alerts/{id}/acknowledgements", new { provider = "webhook", acknowledged_by = "rm" });
        (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-health-alert-dashboard", "outstanding_acknowledgement_count")).ShouldBe(0);
        (await FetchIntFieldAsync(tenant, $"{AuditsPath}/worker-health-alerts?health_id={id}", "total")).ShouldBe(7);
        (await FetchIntFieldAsync(tenant, $"{AuditsPath}/worker-health-alerts?suppressed=true", "total")).ShouldBe(1);

        static string FormatProviders(JsonElement response, string field) =>
            string.Join(' ', response.GetProperty("plan").GetProperty(field).EnumerateArray().Select(p => p.GetString()));
    }

    [Fact]
    public async Task DeliverHealthAlert_AfterFailedDelivery_IsNotSuppressed()
    {
        var tenant = fixture.CreateTenant();
        fixture.Receiver.EnqueueResponse(500).EnqueueResponse(500);
        var failed = await tenant.PostJsonAsync(AuditsPath + "/worker-health-alerts/deliver", new { provider = "webhook", retries = 1 });
        failed.GetProperty("success").GetBoolean().ShouldBeFalse();
        failed.GetProperty("delivery").GetProperty("deliveries")[0].GetProperty("attempt_count").GetInt32().ShouldBe(2);
        var delivered = await tenant.PostJsonAsync(AuditsPath + "/worker-health-alerts/deliver", new { provider = "webhook" });
        delivered.GetProperty("success").GetBoolean().ShouldBeTrue("who did not take it was not told");
        GetTextAtPath(delivered.GetProperty("recoveries")[0], "failure_count").ShouldBe("1");
    }

    [Fact]
    public async Task DeliverNotification_ProviderReturns429_WaitsWithoutUsingRetries()
    {
        var tenant = fixture.CreateTenant();
        fixture.Receiver.EnqueueResponse(429, ("Retry-After", "1")).EnqueueResponse(429);

        var delivered = await tenant.PostJsonAsync(DrillsPath + "/deliver", new { provider = "webhook", retries = 0 });

        delivered.GetProperty("success").GetBoolean().ShouldBeTrue(delivered.ToString());
        delivered.GetProperty("delivery").GetProperty("deliveries")[0].GetProperty("attempt_count").GetInt32().ShouldBe(3);
    }

    [Fact]
    public async Task DeliverNotification_ProviderRecovers_RecordsRecoveryOnce()
    {
        var tenant = fixture.CreateTenant();
        var notify = new { schedule_id = await tenant.CreateDueScheduleAsync("flaky"), provider = "webhook", retries = 0 };
        fixture.Receiver.EnqueueResponse(503).EnqueueResponse(503);
        await tenant.PostJsonAsync(DrillsPath + "/deliver", notify);
        await tenant.PostJsonAsync(DrillsPath + "/deliver", notify);

        var recovered = (await tenant.PostJsonAsync(DrillsPath + "/deliver", notify)).GetProperty("recoveries").EnumerateArray().ShouldHaveSingleItem();

        (GetTextAtPath(recovered, "provider"), GetTextAtPath(recovered, "failure_count")).ShouldBe(("webhook", "2"));
        (await tenant.PostJsonAsync(DrillsPath + "/deliver", notify)).GetProperty("recoveries").GetArrayLength().ShouldBe(0);
        (await FetchIntFieldAsync(tenant, $"{DrillsPath}?metadata_kind={RecoveryMetadataKind}&schedule_id=flaky", "total")).ShouldBe(1);
    }

    [Fact]
    public async Task DeliverNotification_SameIdempotencyKey_SendsOnce()
    {
        var tenant = fixture.CreateTenant();
        var responses = new List<string>();
        var schedule = await tenant.CreateDueScheduleAsync("once-" + tenant.Name);
        for (var n = 0; n < 2; n++)
        {
            var body = new { provider = "webhook", schedule_id = schedule };
            var response = await tenant.Operator.PostAsync(DrillsPath + "/deliver", body, ("Idempotency-Key", "k1"));
            response.Headers.ContainsKey("Idempotent-Replayed").ShouldBe(n == 1);
            responses.Add(response.Text);
        }

        responses[1].ShouldBe(responses[0]);
        fixture.Receiver.Requests.Count(r => r.Body.Contains(schedule)).ShouldBe(1);
    }

    [Fact]
    public async Task WorkerRun_ScheduleDisabledAndReenabledInOneWindow_IsEnabled()
    {
        var tenant = fixture.CreateTenant();
        var ids = new List<string>();
        foreach (var enabled in new[] { true, false, true, true })
        {
            ids.Add(GetTextAtPath(await tenant.PostJsonAsync(AuditsPath + "/worker-run", new { schedule = new { enabled } }), "run.run_id"));
            (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-health", "disabled_schedule_count")).ShouldBe(enabled ? 0 : 1);
        }

        ids.Distinct().Count().ShouldBe(3, "the last is the run before it");
        (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-dashboard", "run_count")).ShouldBe(3);
        (await FetchIntFieldAsync(tenant, AuditsPath + "/worker-dashboard?dry_run=false", "run_count")).ShouldBe(0);
        (await tenant.GetJsonAsync(AuditsPath + "/worker-dashboard?limit=1")).GetProperty("latest").GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task GetSchedule_ImplicitDefaultSchedule_MatchesNotifiedSchedule()
    {
        var tenant = fixture.CreateTenant();
        var notified = (await tenant.PostJsonAsync(DrillsPath + "/deliver", new { })).GetProperty("schedule");

        var shown = await tenant.GetJsonAsync($"{DrillsPath}/schedules/{GetTextAtPath(notified, "schedule_id")}");

        shown.GetRawText().ShouldBe(notified.GetRawText());
        (await tenant.Operator.GetAsync(DrillsPath + "/schedules/nobody's")).Status.ShouldBe(404);
    }

    [Fact]
    public async Task DeliverNotification_SameScheduleTwice_UsesDistinctIdempotencyKeys()
    {
        var tenant = fixture.CreateTenant();
        var ids = new List<string>();
        var schedule = await tenant.CreateDueScheduleAsync("twice-" + tenant.Name);
        for (var n = 0; n < 2; n++)
        {
            var delivered = await tenant.PostJsonAsync(DrillsPath + "/deliver", new { provider = "webhook", schedule_id = schedule });
            ids.Add(GetTextAtPath(delivered.GetProperty("delivery").GetProperty("deliveries")[0], "request.headers.Idempotency-Key"));
        }

        ids[1].ShouldNotBe(ids[0]);
    }

    [Theory]
    [InlineData(DrillsPath + "/deliver", """{"schedule_id":"paymnets","force":true}""")]
    [InlineData(AuditsPath, """{"schedule_id":"paymnets"}""")]
    [InlineData(DrillsPath + "/acknowledgements/audit-package", """{"schedule_id":"paymnets"}""")]
    public async Task DrillEndpoints_UnknownSchedule_Return404WithoutNotifying(string path, string body)
    {
        var tenant = fixture.CreateTenant();
        var countBefore = fixture.Receiver.Requests.Count;

        var response = await tenant.Operator.PostRawAsync(path, body);

        (response.Status, response["code"].GetString()).ShouldBe((404, "not_found"), response.Text);
        response["detail"].GetString()!.ShouldContain("paymnets");
        fixture.Receiver.Requests.Count.ShouldBe(countBefore);
        (await FetchIntFieldAsync(tenant, DrillsPath, "total")).ShouldBe(0);
    }

    internal static string GetTextAtPath(JsonElement element, string path)
    {
        foreach (var name in path.Split('.')) element = element.GetProperty(name);
        return element.ToString();
    }

    private static async Task<int> FetchIntFieldAsync(AssuranceTenantClient tenant, string path, string field) =>
        (await tenant.GetJsonAsync(path)).GetProperty(field).GetInt32();
}
