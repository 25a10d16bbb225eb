using Cavra.Actors.Plans;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.StepConnectors.Http;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepConnectors;

/// <summary>Tests the commands of the <c>sql</c>, <c>http</c> and <c>mcp</c> connectors.</summary>
public sealed class ConnectorCommandTests
{
    private const string ToolDigest = "sha256:0000000000000000000000000000000000000000000000000000000000000000";

    [Fact]
    public void SqlParse_TwoStatements_KeepsValuesSeparate()
    {
        var call = SqlStepRequest.Parse(["--transaction", "postgresql://app@db-1/shop", "UPDATE a SET b = $1", "x; DROP TABLE a", ";", "SELECT 1"], out _)!;

        (call.InTransaction, call.Port, call.Engine.Name).ShouldBe((true, 5432, "postgresql"));
        call.Statements.Select(s => (s.Text, s.Values.Length)).ShouldBe([("UPDATE a SET b = $1", 1), ("SELECT 1", 0)]);
    }

    [Theory]
    [InlineData("[db-1, SELECT 1]", "database URL")]
    [InlineData("[\"postgresql://app:secret@db-1/shop\", SELECT 1]", "credential")]
    [InlineData("[\"postgresql://db-1/shop\"]", "statement")]
    [InlineData("[--force, \"postgresql://db-1/shop\", SELECT 1]", "--force")]
    [InlineData("[\"postgresql://db-1/shop\", \"SELECT '{{inputs.name}}'\"]", "$1")]
    [InlineData("[\"postgresql://db-1/shop?sslmod=require\", SELECT 1]", "sslmod is not supported. Supported parameters: sslmode")]
    [InlineData("[\"postgresql://db-1/shop?sslmode=full\", SELECT 1]", "Expected allow, disable, prefer, require, verify-ca, verify-full")]
    [InlineData("[\"postgresql://db-1/shop?sslmode=require&sslmode=disable\", SELECT 1]", "twice")]
    [InlineData("[\"postgresql://db-1/shop?sslrootcert=/ca.pem\", SELECT 1]", "sslmode=verify-full")]
    [InlineData("[\"postgresql://db-1/shop?password=x\", SELECT 1]", "credential")]
    [InlineData("[\"postgresql://db-1/shop#a\", SELECT 1]", "%23")]
    [InlineData("[\"mysql://db-1/shop?useSSL=true\", SELECT 1]", "ssl-mode")]
    public void Load_InvalidSqlCommand_ExplainsFix(string command, string expected) => GetSingleProblemMessage("sql", command).ShouldContain(expected);

    [Theory]
    [InlineData("postgresql://db-1/shop", TlsMode.Prefer)]
    [InlineData("postgresql://db-1/shop?sslmode=disable", TlsMode.Disable)]
    [InlineData("postgresql://db-1/shop?sslmode=require", TlsMode.Require)]
    [InlineData("postgresql://db-1/shop?sslmode=require&sslrootcert=/ca.pem", TlsMode.VerifyCa)]
    [InlineData("mysql://db-1/shop?ssl-mode=VERIFY_IDENTITY", TlsMode.VerifyFull)]
    public void SqlParse_TlsModeInUrl_MatchesNativeClients(string url, TlsMode expected) =>
        SqlStepRequest.Parse([url, "SELECT 1"], out _)!.Options.Tls.ShouldBe(expected);

    [Theory]
    [InlineData("[FETCH, \"https://api-1/\"]", "FETCH")]
    [InlineData("[GET, api-1]", "https")]
    [InlineData("[GET, \"https://api-1/\", --status, ok]", "--status ok")]
    [InlineData("[GET, \"https://api-1/\", no-header]", "no-header")]
    [InlineData("[GET, \"https://api-1/\", --token]", "needs a value")]
    public void Load_InvalidHttpCommand_ExplainsFix(string command, string expected) => GetSingleProblemMessage("http", command).ShouldContain(expected);

    [Theory]
    [InlineData("[\"https://tools/mcp\"]", "tool")]
    [InlineData("[tools, close, --definition, x]", "https")]
    [InlineData("[\"https://tools/mcp\", close]", "cavra runbook tools")]
    [InlineData("[\"https://tools/mcp\", close, --definition, \"sha256:0\"]", "64 hex")]
    [InlineData("[\"https://tools/mcp\", \"{{inputs.name}}\", --definition, \"sha256:0\"]", "cannot come from an input")]
    [InlineData("[\"https://tools/mcp\", close, --force, x]", "--force")]
    public void Load_InvalidMcpCommand_ExplainsFix(string command, string expected) => GetSingleProblemMessage("mcp", command).ShouldContain(expected);

    [Fact]
    public void McpToolDigest_ToolDefinition_DependsOnContentNotPropertyOrder()
    {
        static string ComputeDigest(string schema, string description = "d") =>
            McpToolDigest.ComputeDigest("close", description, System.Text.Json.JsonDocument.Parse(schema).RootElement);

        var baseline = ComputeDigest("""{"type":"object","properties":{"id":{"type":"string"}}}""");

        ComputeDigest("""{"properties": {"id": {"type": "string"}}, "type": "object"}""").ShouldBe(baseline);
        ComputeDigest("""{"type":"object","properties":{"id":{"type":"number"}}}""").ShouldNotBe(baseline);
        ComputeDigest("""{"type":"object","properties":{"id":{"type":"string"}}}""", "Also deletes it.").ShouldNotBe(baseline);
        McpToolDigest.IsWellFormed(baseline).ShouldBeTrue();
    }

    /// <summary>An input is escaped in both the URL and the body, so it cannot change the path or add JSON properties.</summary>
    [Fact]
    public void SubstituteInputs_HttpUrlAndBody_EscapesValues()
    {
        var command = new StepCommand { Argv = ["POST", "https://api-1/users/{{inputs.name}}", "--json", "{\"name\": \"{{inputs.name}}\"}"] };

        var filled = new HttpConnector().SubstituteInputs(
            command,
            new Dictionary<string, string>(StringComparer.Ordinal) { ["name"] = "a/../b?c=\",\"admin\":\"1" }
        );

        filled.Argv[1].ShouldBe("https://api-1/users/a%2F..%2Fb%3Fc%3D%22%2C%22admin%22%3A%221");
        filled.Argv[3].ShouldBe("""{"name": "a/../b?c=\",\"admin\":\"1"}""");
    }

    /// <summary>
    /// A value in a URL must identify one resource below the written path, however a client, proxy or server normalizes the URL.
    /// </summary>
    [Theory]
    [InlineData("..")]
    [InlineData(".")]
    [InlineData("%2e%2E")]
    [InlineData(".%2e")]
    [InlineData("%252e%252e")]
    [InlineData("a/../..")]
    [InlineData("a%2F..%2fb")]
    [InlineData("a\\..")]
    [InlineData("..;v=1")]
    [InlineData(" ..\n")]
    [InlineData("%c0%ae%c0%ae")]
    [InlineData("\uFF0E\uFF0E")]
    [InlineData("")]
    public void Compile_ValueEscapesPathSegment_ReportsInputName(string value)
    {
        AssertInputRejected("http", "[DELETE, \"https://api-1/users/{{inputs.name}}/sessions\"]", value);
        AssertInputRejected("http", "[DELETE, \"https://api-1/users/{{inputs.name}}\"]", value);
        if (value.Length > 0)
            AssertInputRejected("sql", "[--transaction, \"postgresql://db-1/{{inputs.name}}\", SELECT 1]", value);
    }

    [Theory]
    [InlineData("a.b")]
    [InlineData("...")]
    [InlineData("..a")]
    [InlineData("group/project")]
    [InlineData("100%")]
    [InlineData("a b;c")]
    public void Compile_ValueIsOnePathSegment_IsAccepted(string value) =>
        CompileWithInput("http", "[DELETE, \"https://api-1/users/{{inputs.name}}/sessions\"]", value).Problems.ShouldBeEmpty();

    [Fact]
    public void Compile_EmptyValueAtEndOfGetUrl_IsAccepted() =>
        CompileWithInput("http", "[GET, \"https://api-1/users/{{inputs.name}}\"]", "").Problems.ShouldBeEmpty();

    [Theory]
    [InlineData("x?sslmode=disable", "%3F")]
    [InlineData("x/y", "%2F")]
    [InlineData("x%2Fy", null)]
    public void Compile_ValueAddsComponentToSqlUrl_IsRejected(string value, string? problem)
    {
        var problems = CompileWithInput("sql", "[--transaction, \"postgresql://monitor@db-1/app_{{inputs.name}}\", SELECT 1]", value).Problems;

        if (problem is null)
            problems.ShouldBeEmpty();
        else
            problems.ShouldHaveSingleItem().Detail.ShouldContain(problem);
    }

    /// <summary>Cavra does not normalize the URL before sending the request, so dot segments are rejected.</summary>
    [Theory]
    [InlineData("http", "[GET, \"https://api-1/v1/../v2\"]")]
    [InlineData("http", "[GET, \"https://api-1/v1/%2e%2E/v2\"]")]
    [InlineData("http", "[GET, \"https://api-1/v1\\\\..\\\\v2\"]")]
    [InlineData("mcp", $"[\"https://tools/a/./mcp\", close, --definition, \"{ToolDigest}\"]")]
    [InlineData("sql", "[\"postgresql://db-1/a/../b\", SELECT 1]")]
    public void Load_UrlWithDotSegment_ReportsProblem(string connector, string command) =>
        GetSingleProblemMessage(connector, command).ShouldContain("a different path");

    private static void AssertInputRejected(string connector, string command, string value)
    {
        var problem = CompileWithInput(connector, command, value).Problems.ShouldHaveSingleItem(value);

        (problem.Code, problem.Errors.Keys.Single()).ShouldBe(("inputs_invalid", "steps.2"), value);
        problem.Detail.ShouldContain("The input name", customMessage: value);
    }

    private static CompiledPlan CompileWithInput(string connector, string command, string value) => PlanCompiler.Compile(PlanFixture.CreateRequest(
        EnvironmentProfile.DevFlex,
        stepFields: $"connector: {connector}\nconfidence_score: 0.99",
        command: command,
        runbookFields: "inputs: [{name: name}]",
        rollback: false,
        inputs: ("name", System.Text.Json.JsonSerializer.Serialize(value))));

    [Theory]
    [InlineData("sql", "[\"postgresql://db-1/shop\", \"DELETE FROM orders\"]", Verdict.RequireApproval, "db-1:5432")]
    [InlineData("sql", "[\"mysql://db-2/shop\", \"SELECT 1\"]", Verdict.Allow, "db-2:3306")]
    [InlineData("http", "[GET, \"https://api-1:8443/health\"]", Verdict.Allow, "api-1:8443")]
    [InlineData("http", "[GET, \"http://169.254.169.254/latest\"]", Verdict.Deny, "169.254.169.254:80")]
    [InlineData("mcp", $"[\"https://tools/mcp\", close, --definition, \"{ToolDigest}\"]", Verdict.Allow, "tools:443")]
    [InlineData("mcp", $"[\"http://metadata/mcp\", close, --definition, \"{ToolDigest}\"]", Verdict.Deny, "metadata:80")]
    public void Compile_ConnectorCall_SetsVerdictAndNetworkEndpoint(string connector, string command, Verdict verdict, string endpoint)
    {
        var step = PlanCompiler
            .Compile(
                PlanFixture.CreateRequest(
                    EnvironmentProfile.DevFlex,
                    stepFields: $"connector: {connector}\nconfidence_score: 0.99",
                    command: command,
                    rollback: false
                )
            )
            .Plan!.Steps[1];

        step.Decision.Verdict.ShouldBe(verdict);
        step.Network.ShouldBe([endpoint]);
    }

    private static string GetSingleProblemMessage(string connector, string command) => RunbookLoader.Load($$$"""
        runbook_id: rb-test
        title: Test
        inputs: [{name: name}]
        steps:
          - {name: Call, connector: {{{connector}}}, command: {{{command}}}}
        """).Problems.ShouldHaveSingleItem().Message;
}
