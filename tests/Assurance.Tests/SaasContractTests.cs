using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

public sealed class SaasContractTests
{
    [Fact]
    public void BuildWorkerHandoff_Defaults_MatchesContract()
    {
        var pair = BuildHandoff("""{"tenant_id":"  tenant-demo "}""");
        var (request, response) = (pair["request"]!, pair["response"]!);
        GetString(request["schema_version"]).ShouldBe("cavra.saas_control_plane.request.v1");
        GetString(request["operation"]).ShouldBe("saas_operating_automation_worker_handoff");
        GetString(request["tenant_id"]).ShouldBe("tenant-demo");
        GetString(request["requested_by"]).ShouldBe("community");
        GetString(request["correlation_id"]).ShouldBe(GetString(response["correlation_id"]));
        request["payload"]!
            .AsObject()
            .Select(p => p.Key)
            .ShouldBe(["deployment_environment", "worker_mode", "required_checks", "worker_targets", "handoff_boundary"]);
        GetString(response["status"]).ShouldBe("requires_private_service");
        var summary = response["payload"]!["summary"]!.AsObject();
        summary
            .Select(p => p.Key)
            .ShouldBe([
                "tenant_id",
                "handoff_status",
                "deployment_environment",
                "scheduler_ref",
                "evidence_sink_ref",
                "retry_policy_ref",
                "worker_owner",
                "worker_mode",
                "required_checks",
                "worker_targets",
                "blockers",
                "private_validation_required",
                "boundary",
            ]);
        summary["required_checks"]!.AsArray().Select(GetString).ShouldBe(SaasContractBuilder.Checks);
        response["payload"]!["private_modules_required"]!.AsArray().Count.ShouldBe(7);
    }

    [Theory]
    [InlineData(Example)]
    [InlineData("""{"request":EXAMPLE,"response":{"operation":"saas_operating_automation_worker_handoff","payload":{"summary":{"worker_mode":"live"}}}}""")]
    public void BuildWorkerHandoff_ContractDocumentAsInput_UsesRequestPayload(string body)
    {
        var pair = BuildHandoff(body.Replace("EXAMPLE", Example, StringComparison.Ordinal));
        GetString(pair["request"]!["requested_by"]).ShouldBe("console");
        var summary = pair["response"]!["payload"]!["summary"]!;
        (GetString(summary["worker_mode"]), GetString(summary["deployment_environment"])).ShouldBe(("shadow", "staging"));
        summary["required_checks"]!.AsArray().Select(GetString).ShouldBe(["billing_monitoring", "support_followup"]);
        summary["worker_targets"]!.AsArray().Select(GetString).ShouldBe(["billing_monitoring", "support_followup"]);
        (GetString(summary["scheduler_ref"]), GetString(summary["evidence_sink_ref"]), GetString(summary["retry_policy_ref"])).ShouldBe(
            ("scheduler-saas-operating-automation", "evidence-sink-saas-operating-automation", "retry-policy-saas-operating-automation")
        );
    }

    [Fact]
    public void BuildWorkerHandoff_AutomationResultAsInput_KeepsChecksAndBlockers()
    {
        const string RequestJson =
            """{"tenant_id":"t","required_checks":["support_followup"],"support_followup_status":"blocked","dashboard_refresh_status":"blocked","blockers":["owner pending"]}""";
        var automation = SaasContractBuilder.BuildOperatingAutomation(
            SaasAutomationRequest.FromFields(SaasRequestParser.ParseAutomationFields(ParseJson(RequestJson))), "saas-0");
        foreach (var part in new[] { automation, automation["request"]!.AsObject(), automation["response"]!.AsObject() })
        {
            var summary = BuildHandoff(part.ToJsonString())["response"]!["payload"]!["summary"]!;
            summary["required_checks"]!.AsArray().Select(GetString).ShouldBe(["support_followup"]);
            summary["worker_targets"]!.AsArray().Select(GetString).ShouldBe(["support_followup"]);
            string[] blockers = part == automation["request"] ? [] : ["owner pending", "support_followup_status is blocked"];
            summary["blockers"]!.AsArray().Select(GetString).ShouldBe(blockers);
        }
    }

    [Theory]
    [InlineData("""{"tenant_id":"t","required_checks":["a"]}""", "a", "a")]
    [InlineData("""{"tenant_id":"t","worker_targets":["b"]}""", "b", "b")]
    [InlineData("""{"tenant_id":"t","required_checks":["a"],"worker_targets":["b"]}""", "a", "b")]
    public void BuildWorkerHandoff_ChecksAndTargets_DefaultToEachOther(string body, string check, string target)
    {
        var summary = BuildHandoff(body)["response"]!["payload"]!["summary"]!;
        (GetString(summary["required_checks"]![0]), GetString(summary["worker_targets"]![0])).ShouldBe((check, target));
        (summary["required_checks"]!.AsArray().Count, summary["worker_targets"]!.AsArray().Count).ShouldBe((1, 1));
    }

    [Theory]
    [InlineData("""{"tenant_id":"t","worker_mod":"live"}""", "worker_mod ... worker_mode?")]
    [InlineData("""{"tenant_id":"t","payload":{"worker_mode":"fast"}}""", "payload.worker_mode must be one of: dry_run, live, shadow, unknown")]
    [InlineData("""{"tenant_id":"t","worker_mode":"live","payload":{"worker_mode":"dry_run"}}""", "payload.worker_mode conflicts with worker_mode")]
    [InlineData("""{"tenant_id":"t","payload":[]}""", "payload must be an object")]
    [InlineData(
        """{"tenant_id":"t","operation":"saas_billing"}""",
        "operation must be one of: saas_operating_automation, saas_operating_automation_worker_handoff"
    )]
    public void BuildWorkerHandoff_UnknownOrConflictingInput_ThrowsWithFieldPath(string body, string message) =>
        Should.Throw<ContractViolationException>(() => BuildHandoff(body)).Message.ShouldMention(message);

    [Theory]
    [InlineData("{}", "tenant_id is required")]
    [InlineData("""{"tenant_id":" "}""", "tenant_id must not be empty")]
    [InlineData("""{"tenant_id":"t","worker_mode":"fast"}""", "worker_mode must be one of: dry_run, live, shadow, unknown")]
    [InlineData("""{"tenant_id":"t","worker_mode":""}""", "worker_mode must be one of: dry_run, live, shadow, unknown")]
    [InlineData("""{"tenant_id":"t","worker_mode":null}""", "worker_mode must be one of: dry_run, live, shadow, unknown")]
    [InlineData(
        """{"tenant_id":"t","handoff_status":"done"}""",
        "handoff_status ... blocked, planned, ready, requires_private_service, unknown"
    )]
    [InlineData("""{"tenant_id":"t","required_checks":[]}""", "required_checks ... non-empty ... 100")]
    [InlineData("""{"tenant_id":"t","worker_targets":[1]}""", "worker_targets must contain strings of 1 to 200 characters")]
    public void BuildWorkerHandoff_InvalidField_ThrowsNamingField(string body, string message) =>
        Should.Throw<ContractViolationException>(() => BuildHandoff(body)).Message.ShouldMention(message);

    [Theory]
    [InlineData("""{"notes":{"Client_Secret":"x"}}""", "sensitive field", "payload.notes.Client_Secret")]
    [InlineData("""{"a":{"b":["ghp_0123456789abcdefghij"]}}""", "sensitive value", "payload.a.b[0]")]
    [InlineData("""{"tenant_id":"sk_live_0123456789abcdef"}""", "sensitive value", ": tenant_id")]
    [InlineData("""{"x":"see xoxb-0123456789abcdef here"}""", "sensitive value", "payload.x")]
    [InlineData("""{"x":"-----BEGIN RSA PRIVATE KEY-----"}""", "sensitive value", "payload.x")]
    [InlineData("""{"my_token_count":1}""", "sensitive field", "payload.my_token_count")]
    public void FindViolationInBody_Secret_ReportsFieldPath(string body, string expectedKind, string expectedPath)
    {
        var problem = SensitiveDataGuard.FindViolationInBody(JsonDocument.Parse(body).RootElement, "tenant_id").ShouldNotBeNull();
        problem.ShouldStartWith(expectedKind);
        problem.ShouldEndWith(expectedPath);
    }

    [Theory]
    [InlineData("""{"x":"ghp_short","y":"sk_live_short","z":"-----BEGIN PUBLIC KEY-----"}""")]
    [InlineData("""{"blockers":null,"n":1,"b":true}""")]
    public void FindViolationInBody_NoSecret_ReturnsNull(string body) =>
        SensitiveDataGuard.FindViolationInBody(JsonDocument.Parse(body).RootElement).ShouldBeNull();

    [Fact]
    public void BuildOperatingAutomation_IncludesAllEightStatusFields()
    {
        var pair = SaasContractBuilder.BuildOperatingAutomation(
            SaasAutomationRequest.FromFields(new(JsonDocument.Parse("""{"tenant_id":"t","closeout_retry_status":"ready"}""").RootElement)),
            "saas-0"
        );
        var summary = pair["response"]!["payload"]!["summary"]!;
        SaasAutomationRequest
            .StatusFields.Select(f => GetString(summary[f]))
            .ShouldBe(["unknown", "unknown", "unknown", "unknown", "unknown", "unknown", "unknown", "ready"]);
        (GetString(summary["automation_scope"]), GetString(summary["automation_cadence"])).ShouldBe(("trial-to-paid-customer-scale", "daily"));
    }

    private const string Example =
        """{"schema_version":"cavra.saas_control_plane.request.v1","operation":"saas_operating_automation_worker_handoff","tenant_id":"tenant-demo","requested_by":"console","private_implementation_required":true,"payload":{"deployment_environment":"staging","worker_mode":"shadow","required_checks":["billing_monitoring","support_followup"],"worker_targets":["billing_monitoring","support_followup"],"handoff_boundary":"public request shape only"}}""";

    private static JsonObject BuildHandoff(string body)
    {
        var fields = SaasRequestParser.ParseHandoffFields(ParseJson(body));
        var pair = SaasContractBuilder.BuildWorkerHandoff(SaasHandoffRequest.FromFields(fields), SaasContractBuilder.CreateCorrelationId("abcdef"u8));
        fields.ThrowIfUnknownFields();
        return pair;
    }

    private static JsonElement ParseJson(string json) => JsonDocument.Parse(json).RootElement;

    private static string GetString(JsonNode? node) => node!.GetValue<string>();
}
