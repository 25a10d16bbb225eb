using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Presets;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Tests.Plans;

public sealed class DumpPlanTests
{
    private const string Dump = "{database: shop, command: [pg_dump, -Fc, -f, shop.dump]}";

    [Theory]
    [InlineData(EnvironmentProfile.DevFlex, "preset: team")]
    [InlineData(EnvironmentProfile.ProdStandard, "preset: team")]
    [InlineData(EnvironmentProfile.ProdStandard, "preset: strict")]
    [InlineData(EnvironmentProfile.ProdCritical, "preset: strict")]
    public void Dump_OfADatabaseWithAutomaticReads_NeedsOneApproval_AndGetsOnlyTheReadLogin(EnvironmentProfile profile, string policy)
    {
        foreach (var yaml in new[] { Dump, "{database: store, command: mysqldump -r store.sql store orders, keep: [store.sql]}" })
        {
            var plan = TeamPlanFixture.Compile(CreateRequest($"steps: [{yaml}]", profile) with { Policy = PolicyData.Load(policy, out _)! });

            TeamPlanFixture.DescribeApprovals(plan).ShouldBe("1 by 1 of approver");
            plan.Steps[0].Credentials.ShouldHaveSingleItem().Id.ShouldBe("cred-read");
            plan.Steps[0].Command.Shell.ShouldBeFalse();
            StepEffectAnalyzer.Describe(plan.Steps[0], PreviewCoverage.None).Action.ShouldBe(EffectAction.Read);
            SqlEffect.ForStep(plan.Steps[0]).Tables.ShouldBeNull("a rule about a table must apply to a dump");
        }
    }

    [Fact]
    public void Dump_MakesLaterOutputAndFilesOnTheWorkerPrivate()
    {
        var steps = $"steps: [{{command: [uptime]}}, {Dump}, {{command: [head, shop.dump]}}, {{command: [gzip, shop.dump], keep: [shop.dump.gz]}}]";

        var plan = TeamPlanFixture.Compile(CreateRequest(steps));

        plan.Steps.Select(step => (step.HasPrivateOutput, step.HasPrivateFiles))
            .ShouldBe([(false, false), (true, false), (true, false), (true, true)]);
    }

    [Fact]
    public void RunbookLevelValues_DoNotReachADump_AndMakeNoCommandOne()
    {
        var yaml = $"database: shop\ncredentials: [other]\nnetwork: [\"db:5432\"]\nsteps: [{Dump}, {{command: [pg_dump, -h, db]}}]";

        var steps = TeamPlanFixture.Compile(CreateRequest(yaml)).Steps;

        steps.Select(step => (step.Credentials.Single().Id, step.Network.Length)).ShouldBe([("cred-read", 0), ("other", 1)]);
    }

    [Theory]
    [InlineData("command: [env]", "starts with pg_dump")]
    [InlineData("command: pg_dump | gzip >x.gz", "without pipes")]
    [InlineData("command: [pg_dump, -f, x, -h, other]", "option -h")]
    [InlineData("command: [pg_dump, -f, x, -vUpostgres]", "option -U")]
    [InlineData("command: [pg_dump, -f, x, --hos=other]", "option --hos")]
    [InlineData("command: [pg_dump, -f, x, --role=owner]", "option --role")]
    [InlineData("command: [mysqldump, -r, x, -pletmein]", "option -p here")]
    [InlineData("command: [mysqldump, -r, x, --tab=/tmp]", "option --tab")]
    [InlineData("command: [mysqldump, -r, x, --defaults-file=my.cnf]", "option --defaults-file")]
    [InlineData("command: [mysqldump, -r, x, --delete-master-logs]", "option --delete-master-logs")]
    [InlineData("command: [mysqldump, -r, x, -A]", "option -A")]
    [InlineData("command: [pg_dump, -f, x], writable: [/srv]", "`writable`")]
    [InlineData("command: [pg_dump, -f, x], expect: {exit_code: 1}", "`expect`")]
    public void Dump_WithAnotherProgramConnectionOrField_IsNotSaved(string fields, string expected) =>
        RunbookLoader.Load($"runbook_id: rb-a\ntitle: T\nsteps: [{{database: shop, {fields}}}]").Problems.ShouldHaveSingleItem()
            .Message.ShouldContain(expected);

    [Theory]
    [InlineData("shop", "pg_dump", "--file=NAME")]
    [InlineData("shop", "pg_dump, -f, /dev/stdout", "/work")]
    [InlineData("shop", "pg_dump, -f, /work/../tmp/x", "/work")]
    [InlineData("shop", "pg_dump, -f, x, postgres", "only shop itself")]
    [InlineData("shop", "pg_dump, -f, x, --dbname, 'host=other dbname=shop'", "only shop itself")]
    [InlineData("shop", "pg_dump, -f, x, 'postgresql://other/shop'", "only shop itself")]
    [InlineData("shop", "pg_dump, -f, x, -j4", "--format=directory")]
    [InlineData("shop", "mysqldump, -r, x", "PostgreSQL")]
    [InlineData("store", "mysqldump, -r, x, --databases, store, mysql", "only store itself")]
    [InlineData("store", "mysqldump, -r, x, --lock-tables", "block writes")]
    [InlineData("store", "mysqldump, -r, x, \"--where=1 INTO OUTFILE '/tmp/x'\"", "--where")]
    public void Dump_OfAnotherDatabaseOrToAnotherPlace_IsRefused(string database, string words, string expected) =>
        PlanCompiler.Compile(CreateRequest($"steps: [{{database: {database}, command: [{words}]}}]")).Problems[0].Detail.ShouldContain(expected);

    private static CompileRequest CreateRequest(string yaml, EnvironmentProfile profile = EnvironmentProfile.DevFlex)
    {
        var shop = new InventoryDatabase
        {
            Name = "shop",
            Environment = EnvironmentProfileCatalog.GetRules(profile).Environment,
            Url = "postgresql://db.example/shop",
            ReadCredential = "cred-read",
            WriteCredential = "cred-write",
            AutoApproveReads = true,
        };
        InventoryDatabase[] databases = [shop, shop with { Name = "store", Url = "mariadb://db.example/store" }];
        return KubePlanFixture.CreateRequest(yaml, profile) with
        {
            Policy = TeamPlanFixture.Team,
            Inventory = TargetInventory.From(databases.ToImmutableDictionary(database => database.Name)),
        };
    }
}
