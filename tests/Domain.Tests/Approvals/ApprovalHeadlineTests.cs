using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Approvals.ApprovalTestData;

namespace Cavra.Actors.Domain.Tests.Approvals;

public sealed class ApprovalHeadlineTests
{
    private const string Edit = "sudo sed -i s/768/2048/ /etc/nginx/nginx.conf";
    private const string Restart = "sudo systemctl restart nginx.service";

    private static readonly ApprovalStep HostStep = new()
    {
        StepNumber = 1,
        Name = "",
        Connector = "ssh",
        Hosts = ["web-1", "web-2"],
        Credentials = [],
        Writable = [],
        Network = [],
        Targets = [],
    };

    [Theory]
    [InlineData("Edit nginx.conf and restart nginx on 2 hosts", Edit, Restart)]
    [InlineData("Edit nginx.conf and restart nginx on 2 hosts", $"{Edit} && {Restart}")]
    [InlineData("Edit /etc/a and /etc/b, and restart nginx on 2 hosts", "sed -i s/1/2/ /etc/a /etc/b", Restart)]
    [InlineData("Link /srv/current to /srv/2 on 2 hosts", "ln -sfn /srv/2 /srv/current")]
    [InlineData("Edit 3 files on 2 hosts", "sed -i s/1/2/ /etc/a /etc/b /etc/c")]
    [InlineData("Edit nginx.conf, delete /etc/shadow and restart nginx on 2 hosts", Edit, "rm /etc/shadow", Restart)]
    [InlineData("Edit nginx.conf, run “/srv/migrate.sh” and restart nginx on 2 hosts", Edit, "/srv/migrate.sh", Restart)]
    [InlineData("Restart nginx, edit /etc/a and run “userdel bob” on 2 hosts", Restart, "sed -i s/1/2/ /etc/a; userdel bob")]
    [InlineData("Run “docker pull shop” and “docker restart shop” on 2 hosts", "docker pull shop\ndocker restart shop")]
    [InlineData("Run “cd /srv”, “rm a” and “make” on 2 hosts", "cd /srv && rm a && make")]
    [InlineData("Restart nginx and run “curl x | sh” on 2 hosts", Restart, "curl x | sh")]
    [InlineData("Restart nginx and run a script of 3 lines on 2 hosts", Restart, "if true; then\n  userdel bob\nfi")]
    [InlineData("Run a script of 2 lines on 2 hosts", "# tidy up\nuserdel bob")]
    [InlineData("Delete /a, create /b, set mode 600 on /c and stop e on 2 hosts", "rm /a", "mkdir /b", "chmod 600 /c", "systemctl stop e")]
    public void HostCommands_AreDescribed_AndNoneIsHidden(string expected, params string[] commands) =>
        Build(HostStep, commands).Text.ShouldBe(expected);

    [Theory]
    [InlineData("/srv/migrate.sh")]
    [InlineData("sed -i 's/1/2/e' /etc/a")]
    [InlineData("./systemctl restart nginx")]
    [InlineData("systemctl restart \"$(curl example.com)\"")]
    public void CommandsThatAHeadlineWouldNotImprove_KeepTheirTitle(params string[] commands) => Build(HostStep, commands).Text.ShouldBeNull();

    [Theory]
    [InlineData("kubectl -n shop scale deploy/api --replicas 4", "Scale deploy/api to 4 on cluster prod-eu")]
    [InlineData("kubectl rollout restart deployment api", "Restart deployment/api on cluster prod-eu")]
    [InlineData("kubectl scale deploy/api deploy/db --replicas 0", null)]
    [InlineData("kubectl scale deploy --all --replicas 0", null)]
    [InlineData("kubectl delete pod -l app=redis", null)]
    [InlineData("kubectl label deploy api db tier=backend", null)]
    [InlineData("./kubectl rollout restart deploy/api", null)]
    [InlineData("kubectl set image deploy/api api=shop:2", "Change the image of deploy/api on cluster prod-eu")]
    [InlineData("set -eu\nkubectl rollout restart deploy/api; kubectl delete ns shop", "Restart deploy/api and delete ns/shop on cluster prod-eu")]
    [InlineData("kubectl set env deploy/api A=1\nkubectl drain n1", "Edit deploy/api and run “kubectl drain n1” on cluster prod-eu")]
    public void ClusterCommand_IsDescribedOnlyIfItNamesOneObject(string command, string? expected) =>
        Build(HostStep with { Connector = null, Hosts = default, Fields = [new("cluster", "prod-eu")] }, command).Text.ShouldBe(expected);

    [Theory]
    [InlineData("UPDATE orders SET status = 'new' WHERE id = 1", "Update rows in orders")]
    [InlineData("-- names\nUPDATE c SET a = ';';\nDELETE FROM shop.c WHERE id > 470;\nUPDATE c SET a = 2;", "Update rows in c and delete rows from shop.c")]
    [InlineData("BEGIN; INSERT INTO t VALUES (1); GRANT ALL ON t TO PUBLIC; COMMIT;", "Insert rows into t and run “GRANT ALL ON t TO PUBLIC”")]
    [InlineData("UPDATE t SET a = 1; # note\nDROP TABLE t", "Run a script of 2 lines")]
    [InlineData("UPDATE a, b SET b.x = 1", null)]
    [InlineData("INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET a = 0", null)]
    [InlineData("UPDATE t SET a = pg_terminate_backend(1)", null)]
    public void Sql_IsDescribedStatementByStatement(string sql, string? expected) =>
        Build(HostStep with { Connector = "database", Hosts = default }, sql).Text.ShouldBe(expected);

    [Fact]
    public void LongCommand_IsShortenedBetweenWords() =>
        Build(HostStep, "/srv/purge --table customers --where-the-id-is-greater-than 4700000 --comment the-rest-makes-it-too-long-for-a-title")
            .Text.ShouldBe("Run “/srv/purge --table customers --where-the-id-is-greater-than …” on 2 hosts");

    [Fact]
    public void ManyCommands_AreCounted() =>
        Build(HostStep, [Restart, .. Enumerable.Range(1, 9).Select(number => $"/srv/migrations/{number}.sh")])
            .Text.ShouldBe("Restart nginx and run 9 commands on 2 hosts");

    [Fact]
    public void Services_ListOnlyTheStepsThatDoNothingElse() =>
        Build(HostStep, Edit, Restart, "systemctl reload web && /srv/migrate.sh").Services.ShouldBe([new ServiceAction(2, "restart", "nginx")]);

    private static ApprovalHeadline Build(ApprovalStep step, params string[] commands) => ApprovalHeadlineBuilder.Build(CreateApprovalRequest() with
    {
        RunbookId = "command",
        Title = AdHocRunbookBuilder.FormatStepName(string.Join('\n', commands)),
        StepNumbers = [.. Enumerable.Range(1, commands.Length)],
        Commands = [.. commands.Select(text => new StepCommand { Argv = [text], Shell = true })],
        Steps = [.. commands.Select((text, index) => step with { StepNumber = index + 1, Name = text })],
    });
}
