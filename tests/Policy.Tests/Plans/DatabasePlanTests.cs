using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Tests.Plans;

public sealed class DatabasePlanTests
{
    private const string Update = "UPDATE public.Orders SET n = 1 WHERE id = 2";

    private static readonly InventoryDatabase Shop = new()
    {
        Name = "shop",
        Environment = TargetEnvironment.Staging,
        Url = "postgresql://db.example/shop",
        ReadCredential = "cred-read",
        WriteCredential = "cred-write",
        Labels = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal).Add("tier", "gold"),
    };

    private static readonly InventoryDatabase[] Databases =
    [
        Shop, Shop with { Name = "replica", WriteCredential = null }, Shop with { Name = "live", Environment = TargetEnvironment.Prod },
        Shop with { Name = "store", Url = "mariadb://db.example/store" },
    ];

    [Theory]
    [InlineData("SELECT 'UPDATE t SET n = 1'", "", "cred-read")]
    [InlineData("SELECT requeue(1)", "", "cred-read")]
    [InlineData("SELECT requeue(1)", "irreversible: true", "cred-write")]
    [InlineData("SELECT 1; " + Update, "", "cred-write")]
    [InlineData("BEGIN; " + Update + "; COMMIT;", "", "cred-write")]
    [InlineData("WITH changed AS (" + Update + " RETURNING id) SELECT * FROM changed", "", "cred-write")]
    [InlineData("SET search_path = a, b; SET TIME ZONE 'UTC'; SET app.tenant = 7; SELECT 1", "", "cred-read")]
    [InlineData("SET TRANSACTION READ WRITE; SELECT 1", "", "cred-write")]
    [InlineData("SET standard_conforming_strings = off; SELECT 1", "", "cred-write")]
    [InlineData("SET @a = least(1, 2), @@session.time_zone = '+00:00'; SELECT @a", "database: store", "cred-read")]
    [InlineData("SET @a = 1, @@global.time_zone = '+00:00'", "database: store", "cred-write")]
    [InlineData("SET @a = 1, GLOBAL time_zone = '+00:00'", "database: store", "cred-write")]
    public void Step_Planned_GetsOnlyTheCredentialItNeeds(string sql, string fields, string expected) =>
        Compile(CreateStep(sql, fields)).Plan!.Steps[0].Credentials.ShouldHaveSingleItem().Id.ShouldBe(expected);

    [Theory]
    [InlineData("sql: SELECT 1, database: shpo", "Databases in staging: replica, shop")]
    [InlineData("sql: SELECT 1, database: live", "belongs to prod")]
    [InlineData("database: replica, sql: " + Update, "no write credential")]
    [InlineData("sql: CALL requeue(), max_rows: 1", "max_rows works only")]
    [InlineData("command: [env], credentials: [cred-read]", "never passed to commands")]
    public void Step_CannotUseDatabase_IsRefused(string step, string expected) =>
        PlanCompiler.Compile(CreateRequest(step)).Problems[0].Detail.ShouldContain(expected);

    [Theory]
    [InlineData("database.name == 'shop' && database.tier == 'gold'", "SELECT 1", "", true)]
    [InlineData("'orders' in step.tables", Update, "", true)]
    [InlineData("'orders' in step.tables", "SELECT * FROM a JOIN b ON a.x = b.x, (SELECT 1 FROM \"orders\") c", "", true)]
    [InlineData("'orders' in step.tables", "SELECT orders FROM customers", "", false)]
    [InlineData("'orders' in step.tables", "CALL requeue()", "", true)]
    [InlineData("step.tables.exists(t, t == 'orders')", "CALL requeue()", "", true)]
    [InlineData("step.rows > 1000", "SELECT 1", "", false)]
    [InlineData("step.rows > 1000", Update, "max_rows: 1000", false)]
    [InlineData("step.rows > 1000", Update, "max_rows: 1001", true)]
    [InlineData("step.rows > 1000", Update, "", true)]
    public void Requirement_OnDatabaseFacts_AppliesIfTrueOrUnknown(string when, string sql, string fields, bool applies) =>
        Compile(CreateStep(sql, fields), when).Problems.Any(problem => problem.Code == "policy_denied").ShouldBe(applies);

    [Fact]
    public void Requirement_OnRowsOrTables_IgnoresCommands() =>
        Compile("command: [uptime]", "step.rows > 0 || 'orders' in step.tables || database.name == 'shop'").Problems.ShouldBeEmpty();

    [Theory]
    [InlineData("DELETE\n  FROM orders", "DELETE FROM orders")]
    [InlineData("SELECT 1; -- a note\nDELETE FROM orders", "SELECT 1; -- a note ↵ DELETE FROM orders")]
    public void Title_SqlOnSeveralLines_ShowsWhereACommentEnds(string sql, string title) =>
        AdHocRunbookBuilder.BuildRunbook(new(sql) { Database = "shop" }, out _)!.Title.ShouldBe(title);

    [Fact]
    public void Title_ShellComment_ShowsWhereItEnds() =>
        AdHocRunbookBuilder.BuildRunbook(new("# note\nrm x\nls"), out _)!.Title.ShouldBe("# note ↵ rm x; ls");

    [Fact]
    public void Title_SeveralCommands_HasOneSemicolonBetweenThem() =>
        AdHocRunbookBuilder.BuildRunbook(CreateCommand("begin; table a; commit;", "table b"), out _)!.Title.ShouldBe("begin; table a; commit; table b");

    [Theory]
    [InlineData("shop", "SET enable_seqscan = off; EXPLAIN (ANALYZE off, VERBOSE) DELETE FROM t", true)]
    [InlineData("shop", "EXPLAIN ANALYSE DELETE FROM t", false)]
    [InlineData("shop", "EXPLAIN (ANALYZE off, ANALYZE) DELETE FROM t", false)]
    [InlineData("shop", "EXPLAIN (\"analyze\") DELETE FROM t", false)]
    [InlineData("shop", "EXPLAIN DELETE FROM t WHERE requeue(1)", false)]
    [InlineData("shop", "EXPLAIN DELETE FROM t; SELECT * FROM t", false)]
    [InlineData("store", "EXPLAIN FORMAT=JSON UPDATE a JOIN b ON a.id = b.id SET a.n = 'x'", true)]
    [InlineData("store", "EXPLAIN ANALYZE DELETE a FROM a, b", false)]
    [InlineData("store", "SET @a = (SELECT n FROM t); EXPLAIN DELETE FROM t", false)]
    public void Explain_OfAChange_IsAReadOnlyIfNothingRuns(string database, string sql, bool isRead) =>
        Compile(CreateStep(sql, $"database: {database}")).Plan!.Steps[0].IsProvenReadOnly.ShouldBe(isRead);

    [Theory]
    [InlineData("sql: SELECT pg_terminate_backend(7)")]
    [InlineData("command: [psql, -c, SELECT pg_terminate_backend(7)]")]
    public void AdministrativeFunction_InStoredRunbook_IsShownAsAChangeAndKeepsItsUser(string yaml)
    {
        var step = Compile(yaml).Plan!.Steps[0];

        StepEffectAnalyzer.Describe(step, PreviewCoverage.None).Action.ShouldBe(EffectAction.Change);
        step.Credentials.ShouldNotContain(credential => credential.Id == "cred-write");
    }

    [Theory]
    [InlineData("SET LOCAL lock_timeout = 1; " + Update, Update, true)]
    [InlineData("SET LOCAL search_path = old; " + Update, Update, false)]
    [InlineData("SET search_path = old; " + Update, "SET search_path = old; " + Update, true)]
    [InlineData(Update, "SET LOCAL session_replication_role = replica; " + Update, false)]
    [InlineData(Update, "SELECT pg_terminate_backend(7)", false)]
    public void Join_TwoCommands_KeepsTheirMeaning(string first, string second, bool isJoined) =>
        RowChangeJoiner.Join(CreateCommand(first, second), Databases.ToDictionary(d => d.Name, d => d with { AllowPreviews = true }))
            .Then.IsEmpty.ShouldBe(isJoined);

    [Fact]
    public async Task Check_InProdUnderStrict_IsNotAdded()
    {
        var runbook = AdHocRunbookBuilder.BuildRunbook(new("VACUUM t") { Database = "live", NoRollback = "none" }, out _)!;
        var request = CreateRequest("sql: SELECT 1") with { Runbook = runbook, Profile = EnvironmentProfile.ProdStandard, ApproveOnce = true };

        var plan = await Actors.Presets.TeamPlanFixture.CompileWithPreviewStepsAsync(request);

        plan.Steps.ShouldHaveSingleItem();
    }

    [Fact]
    public void Secret_WithAnotherValueOrKey_IsNotTheApprovedOne()
    {
        var key = new byte[SqlSecretBundle.KeyBytes];
        byte[][] bundles = [SqlSecretBundle.Pack(key, ["a"]), SqlSecretBundle.Pack(key, ["b"]), SqlSecretBundle.Pack([1, .. key[1..]], ["a"])];
        var secrets = Array.ConvertAll(bundles, bundle => new SqlSecrets("id", bundle.Length, SqlSecretBundle.ComputeDigest(bundle), ["pw"]));

        var digests = secrets.Select(each => CompileTyped(new("ALTER ROLE a PASSWORD :'pw'") { Secrets = each }).Plan!.Steps[0].Digest);

        digests.ShouldBeUnique();
        bundles.Select(bundle => SqlSecretBundle.Unpack(bundle, secrets[0])?["pw"]).ShouldBe(["a", null, null]);
    }

    [Theory]
    [InlineData("shop", "DO $$ BEGIN PERFORM md5(:'pw'); END $$", null, "does not use")]
    [InlineData("store", "PREPARE s FROM :'pw'; EXECUTE s", null, "can stand only")]
    [InlineData("store", "SET @code = :'pw'", null, "can stand only")]
    [InlineData("store", "SELECT /*! 1, */ :'pw'", null, "write ''")]
    [InlineData("shop", "UPDATE t SET a = :'pw', b = :'other'/*:secret*/", null, "has no value")]
    [InlineData("shop", "ALTER ROLE a PASSWORD :'pw'", "ALTER ROLE a PASSWORD :'pw'", "rollback cannot")]
    public void Secret_WhereItCouldBecomeCodeOrIsMissing_IsRefused(string database, string sql, string? rollback, string expected) =>
        CompileTyped(new(sql) { Database = database, Rollback = rollback, Secrets = new("id", 33, "digest", ["pw"]) })
            .Problems[0].Detail.ShouldContain(expected);

    [Theory]
    [InlineData("SELECT tags[1:'2'], tags[:'2'] FROM t")]
    [InlineData("SELECT json_object('a':'b', password:'c')")]
    public void Colon_BeforeAStringWithoutSecrets_IsOrdinarySql(string sql) => CompileTyped(new(sql)).Plan!.Steps[0].Command.Argv.ShouldBe([sql]);

    private static CompiledPlan CompileTyped(AdHocCommand command) => PlanCompiler.Compile(CreateRequest("sql: SELECT 1") with
    {
        Runbook = AdHocRunbookBuilder.BuildRunbook(command with { Database = command.Database ?? "shop" }, out _)!,
    });

    private static AdHocCommand CreateCommand(string first, string second) =>
        new(first) { Database = "shop", Then = [new(second) { Database = "shop" }] };

    private static string CreateStep(string sql, string fields) => $"sql: {JsonSerializer.Serialize(sql)}, {fields}";

    private static CompiledPlan Compile(string step, string denyWhen = "false")
    {
        var policy = PolicyData.Load($"{PolicyData.Default.Text}\nrequirements: [{{id: r, when: \"{denyWhen}\", reads: true, deny: Frozen}}]", out var problems);
        problems.ShouldBeEmpty();
        return FleetPlanFixture.CompileWithRequirements(CreateRequest(step) with { Policy = policy! });
    }

    private static CompileRequest CreateRequest(string step) =>
        KubePlanFixture.CreateRequest($"database: shop\ninputs: [{{name: n, type: integer, default: 1}}]\nsteps: [{{name: S, {step}}}]") with
        {
            Inventory = TargetInventory.From(Databases.ToImmutableDictionary(d => d.Name)),
        };
}
