using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Tests.Plans;

public sealed class RowPreviewPlanTests
{
    private const string Auto = "preview: auto, rollback: auto";
    private const string Team = "preset: team";
    private const string Update = "UPDATE t SET n = 1 WHERE id = 2";

    private static readonly InventoryDatabase Shop = new()
    {
        Name = "shop",
        Environment = TargetEnvironment.Prod,
        Url = "postgresql://db.example/shop",
        ReadCredential = "cred-read",
        WriteCredential = "cred-write",
        AllowPreviews = true,
    };

    private static readonly InventoryDatabase[] Databases =
        [Shop, Shop with { Name = "plain", AllowPreviews = false }, Shop with { Name = "maria", Url = "mariadb://db.example/shop", AllowPreviews = false }];

    [Theory]
    [InlineData(Update, true)]
    [InlineData("DELETE FROM ONLY s.t x USING u WHERE x.id = u.id RETURNING *", true)]
    [InlineData("UPDATE t AS x SET (a, b) = (DEFAULT, now()), j = jsonb_set(j, '{a}', '1') FROM u", true)]
    [InlineData("INSERT INTO t (a) VALUES (gen_random_uuid()) ON CONFLICT (a) DO UPDATE SET b = excluded.b; INSERT INTO u DEFAULT VALUES", true)]
    [InlineData("WITH d AS (DELETE FROM t RETURNING *) INSERT INTO u SELECT * FROM d", true)]
    [InlineData("MERGE INTO t USING u ON t.a = u.a WHEN MATCHED AND u.b THEN DELETE WHEN NOT MATCHED THEN INSERT (a) VALUES (u.a)", true)]
    [InlineData("UPDATE t SET n = setval('s', 1)", false)]
    [InlineData("UPDATE t SET n = ('s'::regclass).nextval", false)]
    [InlineData("UPDATE t SET n = g.nextval FROM unnest(array['s'::regclass]) g", false)]
    [InlineData("DELETE FROM t RETURNING public.lower(a)", false)]
    [InlineData(Update + "; INSERT INTO t SELECT * FROM \"send_mail\"(1)", false)]
    public void Preview_UnderTheTeamPreset_IsNoReadAndNeedsApprovalOnlyForUnknownFunctions(string sql, bool isAutomatic)
    {
        var plan = Compile(sql).Plan!;

        plan.Gates.Select(gate => gate.Automatic).ShouldBe([isAutomatic, false]);
        plan.Steps[0].Decision.Rules[0].Id.ShouldBe(isAutomatic ? "preview.rows" : "preview.unknown-function");
        plan.Steps[0].Credentials.ShouldHaveSingleItem().Id.ShouldBe("cred-write");
        PlanRequirementChecker.IsReadOnlyStep(PolicyData.Default, plan, plan.Steps[0]).ShouldBeFalse();
    }

    [Fact]
    public void PreviewOfADelete_WhereReadsNeedApproval_NeedsOneAndItsStepTwo() =>
        Compile("DELETE FROM t", policy: PolicyData.Default.Text).Plan!.Steps.Select(step => (step.Decision.Verdict, step.Decision.TwoKey))
            .ShouldBe([(Verdict.RequireApproval, false), (Verdict.RequireApproval, true)]);

    [Fact]
    public void Preview_OfADeniedStatement_IsDenied() =>
        Compile("DELETE FROM t", policy: Team + "\nrules: [{id: keep, effect: deny, reason: Keep rows., sql: [delete]}]")
            .Plan!.Steps[0].Decision.Verdict.ShouldBe(Verdict.Deny);

    [Theory]
    [InlineData(Update, "database: maria, preview: auto, irreversible: true", "allow-previews")]
    [InlineData(Update, "database: maria, rollback: auto", "allow-previews")]
    [InlineData(Update, "database: plain, " + Auto, "--allow-previews")]
    [InlineData(Update + "; TRUNCATE t", Auto, "INSERT, UPDATE, DELETE or MERGE")]
    [InlineData("SELECT requeue()", Auto, "INSERT, UPDATE, DELETE or MERGE")]
    [InlineData("UPDATE t SET n = $1", Auto, "parameter")]
    public void Auto_WhereItCannotWork_IsRefused(string sql, string fields, string expected) =>
        Compile(sql, fields).Problems[0].Detail.ShouldContain(expected);

    [Theory]
    [InlineData(Update, "", true)]
    [InlineData(Update, "irreversible: true", false)]
    [InlineData(Update, "rollback: {sql: SELECT 1}", false)]
    [InlineData(Update, "database: plain", false)]
    [InlineData("WITH x AS (SELECT 1 FROM t FOR UPDATE) SELECT 1", "", false)]
    [InlineData("CREATE INDEX ON t (n)", "", false)]
    public void Command_ChangesRowsAndNamesNoRollback_GetsBothDefaults(string sql, string fields, bool hasDefaults)
    {
        var step = Compile(sql, fields, isCommand: true).Plan!.Steps[^1];

        (step.Preview is not null, step.Rollback is { Automatic: true }).ShouldBe((hasDefaults, hasDefaults));
    }

    private static CompiledPlan Compile(string sql, string fields = Auto, string policy = Team, bool isCommand = false)
    {
        var body = $"database: shop\nsteps: [{{name: S, sql: {JsonSerializer.Serialize(sql)}, {fields}}}]";
        var request = KubePlanFixture.CreateRequest(body, EnvironmentProfile.ProdStandard);
        return PlanCompiler.Compile(request with
        {
            Policy = PolicyData.Load(policy, out var problems).ShouldNotBeNull(string.Concat(problems)),
            Inventory = TargetInventory.From(Databases.ToImmutableDictionary(database => database.Name)),
            Runbook = request.Runbook with { Intent = isCommand ? RunIntent.ForMarkdown : RunIntent.AsWritten },
        });
    }
}
