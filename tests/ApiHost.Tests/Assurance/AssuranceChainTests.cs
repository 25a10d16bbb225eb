using static Cavra.Actors.ApiHost.Tests.Assurance.AssuranceHost;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

/// <summary>Tests part B of the assurance contract against a real HTTP receiver, from notification delivery to worker health.</summary>
public sealed class AssuranceChainTests(AssuranceHost host) : IClassFixture<AssuranceHost>
{
    private const string Recovery = "go-backend-rollback-drill-connector-recovery";

    [Fact]
    public async Task Notification_IsDelivered_WaitsForItsAcknowledgement_AndIsAudited()
    {
        var tenant = host.NewTenant();
        (
            await tenant.Operator.Put(
                Drills + "/schedules/payments",
                new
                {
                    owner = "payments",
                    cadence = "weekly",
                    next_drill_at = "2020-01-01T00:00:00Z",
                }
            )
        )["status"].GetString().ShouldBe("needs_attention");
        var told = await tenant.Post(Drills + "/deliver", new { schedule_id = "payments", retries = 0 });
        (Text(told, "plan.alert_level"), told.GetProperty("success").GetBoolean(), Text(told, "event_id")).ShouldBe(("critical", true, "payments"));
        Text(told, "plan.plan_id").ShouldMatch("^gordn-[0-9a-f]{16}$");
        Text(told, "plan_metadata.metadata_kind").ShouldBe("go-backend-rollback-drill-notification-plan");
        Text(told, "metadata.connector_delivery_source").ShouldBe("go_backend_rollback_drill_notification");
        told.GetProperty("delivery").GetProperty("deliveries").EnumerateArray().Select(d => Text(d, "provider")).ShouldBe(["slack", "webhook"]);
        told.GetRawText().ShouldNotContain("hidden");
        told.GetRawText().ShouldContain("/hook?REDACTED");

        (await Number(tenant, Drills + "/dashboard", "outstanding_acknowledgement_count")).ShouldBe(2);
        var said = await tenant.Post(Drills + "/payments/acknowledgements", new { provider = "Slack", acknowledged_by = "rm" });
        (Text(said, "acknowledgement.acknowledgement_state"), Text(said, "acknowledgement.provider")).ShouldBe(("acknowledged", "slack"));
        (Text(said, "acknowledgement.acknowledged_by"), Text(said, "metadata.signer")).ShouldBe(("otto", "otto"), "who is signed in said it");
        Text(said, "acknowledgement.acknowledged_as").ShouldBe("rm");
        var all = await tenant.Post(
            Drills + "/acknowledgements/bulk",
            new
            {
                acknowledged_by = "rm",
                acknowledgement_state = "resolved",
                routes = new[] { new { schedule_id = "payments", provider = "webhook" } },
            }
        );
        all.GetProperty("acknowledgement_count").GetInt32().ShouldBe(1);
        var dashboard = await tenant.Get(Drills + "/dashboard");
        (Text(dashboard, "alert_level"), dashboard.GetProperty("notification_ack_count").GetInt32()).ShouldBe(("healthy", 2));

        var package = (await tenant.Post(Drills + "/acknowledgements/audit-package", new { owner = "payments" })).GetProperty("audit_package");
        (
            package.GetProperty("route_count").GetInt32(),
            package.GetProperty("resolved_count").GetInt32(),
            package.GetProperty("outstanding_count").GetInt32()
        ).ShouldBe((2, 1, 0));
    }

    [Fact]
    public async Task FailedDelivery_IsPlannedAcceptedRetriedOnce_AndClears()
    {
        var tenant = host.NewTenant();
        host.Receiver.Answer(503);
        var failed = await tenant.Post(Audits, new { delivery_provider = "webhook", retries = 0, cadence = "hourly" });
        failed.GetProperty("success").GetBoolean().ShouldBeFalse();
        var delivery = Text(failed, "delivery_plan.delivery_id");
        (await Number(tenant, Audits + "/worker-health", "connector_delivery_failure_count")).ShouldBe(1);
        (await tenant.Get(Audits + "/worker-health")).GetRawText().ShouldNotContain(host.Receiver.Target);

        var policy = new { retry_delay_minutes = 0 };
        var plan = (await tenant.Post(Audits + "/retry-plan", new { retry_policy = policy })).GetProperty("plan");
        (plan.GetProperty("retryable_count").GetInt32(), Text(plan.GetProperty("retry_decisions")[0], "delivery_id")).ShouldBe((1, delivery));
        var pending = await tenant.Post(Audits + "/worker-run", new { execute = true, retry_policy = policy });
        Text(pending.GetProperty("retry_results")[0], "skipped").ShouldBe("approval_pending");
        var acknowledge = $"{Audits}/retry-plans/{Text(plan, "retry_plan_id")}/acknowledgements";
        (await tenant.Operator.Post(acknowledge, new { provider = "slack", acknowledged_by = "rm" })).Status.ShouldBe(404, "nothing failed there");
        var said = await tenant.Post(acknowledge, new { provider = "webhook", acknowledged_by = "rm" });
        var by = (Text(said, "acknowledgement.acknowledgement_id"), "otto");

        var runs = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ =>
                    tenant.Operator.Post(
                        Audits + "/worker-run",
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
        runs.Select(r => Text(r.Json, "run.run_id")).Distinct().ShouldHaveSingleItem();
        runs.Count(r => r.Headers.GetValueOrDefault("Idempotent-Replayed") == "true").ShouldBe(3, "workers of one window are one run");
        runs[0].Json.GetProperty("retry_results")[0].GetProperty("delivery").GetProperty("success").GetBoolean().ShouldBeTrue(runs[0].Text);
        host.Receiver.All.Count(r => r.Body.Contains(delivery)).ShouldBe(2, "the failure and one retry");
        var retried = runs[0].Json.GetProperty("retry_results")[0];
        (Text(retried, "delivery_metadata.retry_acknowledgement_id"), Text(retried, "delivery_metadata.retry_accepted_by")).ShouldBe(by);
        var closed = (await tenant.Get($"{Drills}?metadata_kind={Recovery}")).GetProperty("items").EnumerateArray().ShouldHaveSingleItem();
        Text(closed, "delivery_id").ShouldBe(delivery);
        (Text(closed, "connector_recovery.acknowledgement_id"), Text(closed, "connector_recovery.acknowledged_by")).ShouldBe(by);
        closed.GetProperty("connector_recovery").GetProperty("failed_delivery_ids")[0].GetString().ShouldBe(Text(failed, "metadata.session_id"));

        var health = await tenant.Get(Audits + "/worker-health");
        health.GetRawText().ShouldNotContain(host.Receiver.Target, customMessage: "every viewer sees it");
        (Text(health, "alert_level"), health.GetProperty("connector_delivery_failure_count").GetInt32()).ShouldBe(("healthy", 0));
        var dashboard = await tenant.Get(Audits + "/worker-dashboard");
        (Text(dashboard, "alert_level"), dashboard.GetProperty("retryable_count").GetInt32()).ShouldBe(("healthy", 0));
        (await Number(tenant, Drills + "/dashboard", "failed_acknowledgement_audit_delivery_count")).ShouldBe(0);
        (
            await Number(
                tenant,
                $"{Drills}?delivery_id={delivery}&connector_delivery_source=go_backend_rollback_drill_acknowledgement_audit",
                "total"
            )
        ).ShouldBe(2);
        (await Number(tenant, Audits + "/worker-runs?dry_run=False", "total")).ShouldBe(2);
    }

    [Fact]
    public async Task Retry_TakesEachDecision_AndOnlyAcceptedOrResolvedOnesAreCarriedOut()
    {
        var tenant = host.NewTenant();
        host.Receiver.Answer(503);
        await tenant.Post(Audits, new { delivery_provider = "webhook", retries = 0 });
        var policy = new { retry_delay_minutes = 0 };
        var plan = Text(await tenant.Post(Audits + "/retry-plan", new { retry_policy = policy }), "plan.retry_plan_id");
        foreach (var state in new[] { "accepted", "deferred", "escalated", "dismissed", "resolved" })
        {
            var body = new { provider = "webhook", acknowledged_by = "rm", acknowledgement_state = state };
            var said = await tenant.Post($"{Audits}/retry-plans/{plan}/acknowledgements", body);
            (Text(said, "acknowledgement.acknowledgement_state"), Text(said, "acknowledgement.acknowledged_by")).ShouldBe((state, "otto"));
            if (state is "accepted") continue;
            var run = await tenant.Post(Audits + "/worker-run", new { execute = true, retry_policy = policy });
            var result = run.GetProperty("retry_results")[0];
            Text(result, "skipped").ShouldBe(state == "resolved" ? "" : "approval_pending", state);
        }
    }

    [Fact]
    public async Task PlanOlderThanTheLastTry_Accepted_Is409AndLeavesNoAcknowledgement()
    {
        var tenant = host.NewTenant();
        host.Receiver.Answer(503).Answer(503);
        await tenant.Post(Audits, new { delivery_provider = "webhook", retries = 0 });
        var policy = new { retry_delay_minutes = 0 };
        var old = await Plan();
        var accepted = new { provider = "webhook", acknowledged_by = "rm" };
        await tenant.Post(old, accepted);
        var run = await tenant.Post(Audits + "/worker-run", new { execute = true, retry_policy = policy, retries = 0 });
        run.GetProperty("retry_results")[0].GetProperty("delivery").GetProperty("success").GetBoolean().ShouldBeFalse();

        var late = await tenant.Operator.Post(old, accepted);
        (late.Status, late.Code).ShouldBe((409, "retry_plan_outdated"), late.Text);
        (await Number(tenant, $"{Drills}?metadata_kind=go-backend-rollback-drill-acknowledgement-audit-delivery-retry-ack", "total")).ShouldBe(1);

        await tenant.Post(old, new { provider = "webhook", acknowledged_by = "rm", acknowledgement_state = "dismissed" });
        await tenant.Post(await Plan(), accepted);

        async Task<string> Plan()
        {
            var plan = await tenant.Post(Audits + "/retry-plan", new { retry_policy = policy });
            return $"{Audits}/retry-plans/{Text(plan, "plan.retry_plan_id")}/acknowledgements";
        }
    }

    [Fact]
    public async Task HealthAlert_IsNotRepeatedWithinItsWindow_UnlessForced()
    {
        var tenant = host.NewTenant();
        var path = Audits + "/worker-health-alerts/deliver";
        var first = await tenant.Post(path, new { provider = "webhook" });
        (Text(first, "health.alert_level"), first.GetProperty("success").GetBoolean()).ShouldBe(("critical", true));
        var id = Text(first, "health.health_id");
        var again = await tenant.Post(path, new { });
        Text(again, "health.health_id").ShouldBe(id);
        (Providers(again, "selected_providers"), Text(again.GetProperty("plan").GetProperty("suppressed_providers")[0], "provider")).ShouldBe(
            ("slack", "webhook")
        );
        Providers(await tenant.Post(path, new { provider = "webhook", force = true }), "selected_providers").ShouldBe("webhook");

        (await Number(tenant, Audits + "/worker-health-alert-dashboard", "outstanding_acknowledgement_count")).ShouldBe(1);
        await tenant.Post($"{Audits}/worker-health-alerts/{id}/acknowledgements", new { provider = "webhook", acknowledged_by = "rm" });
        (await Number(tenant, Audits + "/worker-health-alert-dashboard", "outstanding_acknowledgement_count")).ShouldBe(0);
        (await Number(tenant, $"{Audits}/worker-health-alerts?health_id={id}", "total")).ShouldBe(7);
        (await Number(tenant, $"{Audits}/worker-health-alerts?suppressed=true", "total")).ShouldBe(1);

        static string Providers(JsonElement answer, string field) =>
            string.Join(' ', answer.GetProperty("plan").GetProperty(field).EnumerateArray().Select(p => p.GetString()));
    }

    [Fact]
    public async Task FailedAlert_Is200WithoutSuccess_AndIsTriedAgain()
    {
        var tenant = host.NewTenant();
        host.Receiver.Answer(500).Answer(500);
        var failed = await tenant.Post(Audits + "/worker-health-alerts/deliver", new { provider = "webhook", retries = 1 });
        failed.GetProperty("success").GetBoolean().ShouldBeFalse();
        failed.GetProperty("delivery").GetProperty("deliveries")[0].GetProperty("attempt_count").GetInt32().ShouldBe(2);
        var told = await tenant.Post(Audits + "/worker-health-alerts/deliver", new { provider = "webhook" });
        told.GetProperty("success").GetBoolean().ShouldBeTrue("who did not take it was not told");
        Text(told.GetProperty("recoveries")[0], "failure_count").ShouldBe("1");
    }

    [Fact]
    public async Task ConnectorThatAsksForRest_IsToldAfterIt_WithoutALostTry()
    {
        var tenant = host.NewTenant();
        host.Receiver.Answer(429, ("Retry-After", "1")).Answer(429);

        var told = await tenant.Post(Drills + "/deliver", new { provider = "webhook", retries = 0 });

        told.GetProperty("success").GetBoolean().ShouldBeTrue(told.ToString());
        told.GetProperty("delivery").GetProperty("deliveries")[0].GetProperty("attempt_count").GetInt32().ShouldBe(3);
    }

    [Fact]
    public async Task ConnectorThatTakesNotificationsAgain_ClosesItsFailuresOnce()
    {
        var tenant = host.NewTenant();
        var notify = new { schedule_id = await tenant.Schedule("flaky"), provider = "webhook", retries = 0 };
        host.Receiver.Answer(503).Answer(503);
        await tenant.Post(Drills + "/deliver", notify);
        await tenant.Post(Drills + "/deliver", notify);

        var recovered = (await tenant.Post(Drills + "/deliver", notify)).GetProperty("recoveries").EnumerateArray().ShouldHaveSingleItem();

        (Text(recovered, "provider"), Text(recovered, "failure_count")).ShouldBe(("webhook", "2"));
        (await tenant.Post(Drills + "/deliver", notify)).GetProperty("recoveries").GetArrayLength().ShouldBe(0);
        (await Number(tenant, $"{Drills}?metadata_kind={Recovery}&schedule_id=flaky", "total")).ShouldBe(1);
    }

    [Fact]
    public async Task Repeat_WithTheSameKey_SendsOnce()
    {
        var tenant = host.NewTenant();
        var answers = new List<string>();
        var schedule = await tenant.Schedule("once-" + tenant.Name);
        for (var n = 0; n < 2; n++)
        {
            var body = new { provider = "webhook", schedule_id = schedule };
            var answer = await tenant.Operator.Post(Drills + "/deliver", body, ("Idempotency-Key", "k1"));
            answer.Headers.ContainsKey("Idempotent-Replayed").ShouldBe(n == 1);
            answers.Add(answer.Text);
        }

        answers[1].ShouldBe(answers[0]);
        host.Receiver.All.Count(r => r.Body.Contains(schedule)).ShouldBe(1);
    }

    [Fact]
    public async Task ScheduleOffAndOnAgainInOneWindow_IsOn()
    {
        var tenant = host.NewTenant();
        var ids = new List<string>();
        foreach (var enabled in new[] { true, false, true, true })
        {
            ids.Add(Text(await tenant.Post(Audits + "/worker-run", new { schedule = new { enabled } }), "run.run_id"));
            (await Number(tenant, Audits + "/worker-health", "disabled_schedule_count")).ShouldBe(enabled ? 0 : 1);
        }

        ids.Distinct().Count().ShouldBe(3, "the last is the run before it");
        (await Number(tenant, Audits + "/worker-dashboard", "run_count")).ShouldBe(3);
        (await Number(tenant, Audits + "/worker-dashboard?dry_run=false", "run_count")).ShouldBe(0);
        (await tenant.Get(Audits + "/worker-dashboard?limit=1")).GetProperty("latest").GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task ScheduleThatNobodyStored_OfATenantsDrills_IsShownAsItIsNotified()
    {
        var tenant = host.NewTenant();
        var told = (await tenant.Post(Drills + "/deliver", new { })).GetProperty("schedule");

        var shown = await tenant.Get($"{Drills}/schedules/{Text(told, "schedule_id")}");

        shown.GetRawText().ShouldBe(told.GetRawText());
        (await tenant.Operator.Get(Drills + "/schedules/nobody's")).Status.ShouldBe(404);
    }

    [Fact]
    public async Task ToldTwiceOfTheSame_EachTellingHasAnIdOfItsOwn_SoReceiversDropNeither()
    {
        var tenant = host.NewTenant();
        var ids = new List<string>();
        var schedule = await tenant.Schedule("twice-" + tenant.Name);
        for (var n = 0; n < 2; n++)
        {
            var told = await tenant.Post(Drills + "/deliver", new { provider = "webhook", schedule_id = schedule });
            ids.Add(Text(told.GetProperty("delivery").GetProperty("deliveries")[0], "request.headers.Idempotency-Key"));
        }

        ids[1].ShouldNotBe(ids[0]);
    }

    [Theory]
    [InlineData(Drills + "/deliver", """{"schedule_id":"paymnets","force":true}""")]
    [InlineData(Audits, """{"schedule_id":"paymnets"}""")]
    [InlineData(Drills + "/acknowledgements/audit-package", """{"schedule_id":"paymnets"}""")]
    public async Task ScheduleThatDoesNotExist_Is404_AndNobodyIsTold(string path, string body)
    {
        var tenant = host.NewTenant();
        var told = host.Receiver.All.Count;

        var answer = await tenant.Operator.PostRaw(path, body);

        (answer.Status, answer["code"].GetString()).ShouldBe((404, "not_found"), answer.Text);
        answer["detail"].GetString()!.ShouldContain("paymnets");
        host.Receiver.All.Count.ShouldBe(told);
        (await Number(tenant, Drills, "total")).ShouldBe(0);
    }

    internal static string Text(JsonElement element, string path)
    {
        foreach (var name in path.Split('.')) element = element.GetProperty(name);
        return element.ToString();
    }

    private static async Task<int> Number(AssuranceTenant tenant, string path, string field) =>
        (await tenant.Get(path)).GetProperty(field).GetInt32();
}
