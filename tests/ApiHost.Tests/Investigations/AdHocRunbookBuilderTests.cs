using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

public sealed class AdHocRunbookBuilderTests
{
    private static readonly AdHocCommand OnHost = new("touch a") { Hosts = ["web-1"] };
    private static readonly AdHocCommand Sql = new("delete from t") { Database = "shop" };

    private static readonly Dictionary<string, AdHocCommand> Commands = new(StringComparer.Ordinal)
    {
        ["host"] = OnHost with { Become = "root", Cwd = "/work", Timeout = "90s", Rollback = "rm a", IsGuarded = true },
        ["auto"] = OnHost with { Rollback = "auto", Cwd = "/srv/{{run.timestamp}}" },
        ["sql"] = Sql with { MaxRows = 3, Rollback = "insert into t default values" },
        ["cluster"] = new("kubectl delete pod a") { Cluster = "eu", Namespace = "shop", NoRollback = "it restarts" },
        ["cloud"] = new("aws s3 ls") { Target = "cloud/aws" },
        ["timeout"] = OnHost with { Timeout = "soon" },
        ["hosts"] = OnHost with { Hosts = ["a", "a"] },
        ["cwd"] = OnHost with { Cwd = "/srv/../etc" },
        ["become"] = Sql with { Become = "root" },
        ["max_rows"] = OnHost with { MaxRows = 1 },
        ["guard"] = OnHost with { IsGuarded = true },
        ["no_rollback"] = OnHost with { NoRollback = new string('a', 2000) },
        ["target"] = OnHost with { Target = "cloud/aws" },
        ["namespace"] = new("kubectl get pods") { Namespace = "shop" },
        ["command"] = OnHost with { Text = "echo {{inputs.name}}" },
        ["then[1].rollback"] = OnHost with { Then = [OnHost, new("touch b") { Rollback = "auto" }] },
    };

    [Theory]
    [InlineData("host", "command: [touch, a], hosts: [web-1], become: root, cwd: /./work, timeout: 90s, rollback: {command: [rm, a]}, guard: true")]
    [InlineData("auto", "command: [touch, a], hosts: [web-1], rollback: auto, cwd: '/srv/{{run.timestamp}}'")]
    [InlineData("sql", "sql: delete from t, database: shop, max_rows: 3, rollback: {sql: insert into t default values}")]
    [InlineData("cluster", "command: [kubectl, delete, pod, a], cluster: eu, namespace: shop, irreversible: true, description: 'Nothing undoes it: it restarts'")]
    [InlineData("cloud", "command: [aws, s3, ls], target: cloud/aws")]
    public void BuildRunbook_Command_EqualsTheStepOfARunbook(string name, string fields)
    {
        var command = Commands[name];
        var written = RunbookLoader.Load($"{{runbook_id: a, title: {command.Text}, steps: [{{name: {command.Text}, {fields}}}]}}").Runbook!;

        var built = AdHocRunbookBuilder.BuildRunbook(command, out var refusal).ShouldNotBeNull(refusal?.Detail);

        CanonicalRunbookSerializer.ToJson(built).ShouldBe(CanonicalRunbookSerializer.ToJson(written with { RunbookId = AdHocCommand.RunbookId }));
    }

    [Theory]
    [InlineData("timeout")]
    [InlineData("hosts")]
    [InlineData("cwd")]
    [InlineData("become")]
    [InlineData("max_rows")]
    [InlineData("guard")]
    [InlineData("no_rollback")]
    [InlineData("target")]
    [InlineData("namespace")]
    [InlineData("command")]
    [InlineData("then[1].rollback")]
    public void BuildRunbook_InvalidValue_IsReportedUnderItsRequestField(string field)
    {
        AdHocRunbookBuilder.BuildRunbook(Commands[field], out var refusal).ShouldBeNull();

        refusal!.Code.ShouldBe("validation_failed");
        refusal.Errors!.Keys.ShouldBe([field]);
    }

    [Fact]
    public void BuildRunbook_NameIsCutWithinACharacter_IsAccepted()
    {
        var command = new AdHocCommand("echo " + new string('a', 190) + "😀😀😀😀");

        AdHocRunbookBuilder.BuildRunbook(command, out _).ShouldNotBeNull().Title.ShouldEndWith("a\uFFFD ...");
    }

    [Fact]
    public void BuildRunbook_CommandsLargerThanARunbook_AreRefused()
    {
        var large = new AdHocCommand("echo " + new string('a', 30_000));

        AdHocRunbookBuilder.BuildRunbook(large with { Then = [.. Enumerable.Repeat(large, 9)] }, out var refusal).ShouldBeNull();

        refusal!.Errors!.Keys.ShouldBe(["command"]);
    }
}
