using Cavra.Actors.Hosts;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Tests.Inventories;

public sealed class HostImportPlannerTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly HostImportOptions Options = new("cmdb") { Environment = TargetEnvironment.Dev, User = "deploy" };

    [Fact]
    public void CreatePlan_ChangedFile_ListsAddedChangedAndMissingHosts()
    {
        var inventory = ImportNewHosts([], "name,address\nweb-1,a\nweb-2,b\nweb-3,c");
        inventory["web-3"] = inventory["web-3"] with { MissingSince = Noon };

        var plan = CreatePlan(inventory, "name,address,role\nweb-10,x,\nweb-1,a,\nweb-3,c,db");

        plan.Problems.ShouldBeEmpty();
        plan.Added.Select(h => h.Name).ShouldBe(["web-10"]);
        plan.Changed.Select(c => $"{c.Host.Name}: {string.Join(' ', c.Fields)}").ShouldBe(["web-3: labels missing_since"]);
        plan.Missing.Select(h => (h.Name, h.MissingSince)).ShouldBe([("web-2", Noon)]);
        plan.UnchangedCount.ShouldBe(1);
    }

    [Fact]
    public void CreatePlan_FileOmitsKeys_KeepsManualKeysAndCredentials()
    {
        var inventory = ImportNewHosts([], "name,address\nweb-1,a");
        inventory["web-1"] = inventory["web-1"] with { HostKeys = ["ssh-ed25519 AAAA"], KeyCredential = "key-a" };

        var host = CreatePlan(inventory, "name,address\nweb-1,b", Options with { KeyCredential = "key-b" }).Changed.Single().Host;

        (host.Address, host.KeyCredential, host.HostKeys.Single()).ShouldBe(("b", "key-a", "ssh-ed25519 AAAA"));
    }

    [Theory]
    [InlineData("name\nweb-1", null, "ecdh-sha2-nistp256")]
    [InlineData("name\nweb-1", "curve25519-sha256", "curve25519-sha256")]
    [InlineData("name\nweb-1", "default", null)]
    [InlineData("name,key_exchange\nweb-1,default", "curve25519-sha256", null)]
    [InlineData("name,key_exchange\nweb-1,ecdh-sha2-nistp384", "curve25519-sha256", "ecdh-sha2-nistp384")]
    public void CreatePlan_KeyExchange_PrefersFileThenOptionThenInventory(string csv, string? option, string? expected)
    {
        var inventory = ImportNewHosts([], "name,address,key_exchange\nweb-1,old,ecdh-sha2-nistp256");

        CreatePlan(inventory, csv, Options with { KeyExchange = option }).Changed.Single().Host.KeyExchange.ShouldBe(expected);
    }

    [Fact]
    public void CreatePlan_HostWithLoginProfile_KeepsTheSetting()
    {
        var inventory = ImportNewHosts([], "name,address\nweb-1,old").ToDictionary(h => h.Key, h => h.Value with { LoginProfile = true });

        CreatePlan(inventory, "name,address\nweb-1,new", Options).Changed.Single().Host.LoginProfile.ShouldBeTrue();
    }

    [Fact]
    public void CreatePlan_AnsibleKeyExchangeVariable_SetsFieldInsteadOfLabel()
    {
        var file = HostFileTestHelper.ReadFile("[web]\nweb-1\n[web:vars]\ncavra_key_exchange=curve25519-sha256\n");

        var host = HostImportPlanner.CreatePlan(ImmutableDictionary<string, InventoryHost>.Empty, file, Options, Noon).Added.Single();

        (host.KeyExchange, host.Labels.Keys.Single()).ShouldBe(("curve25519-sha256", "group"));
    }

    [Theory]
    [InlineData("gate", null)]
    [InlineData("deploy@gate:22", null)]
    [InlineData("admin@gate", "user admin and port 22")]
    [InlineData("gate:2222", "user deploy and port 2222")]
    public void CreatePlan_JumpHostOfAnotherSource_MustHaveTheSameUserAndPort(string jump, string? conflict)
    {
        var inventory = ImportNewHosts([], "name,address\ngate,192.0.2.1");

        var file = HostFileTestHelper.ReadFile($"Host web-1\n  ProxyJump {jump}\n");
        var plan = HostImportPlanner.CreatePlan(inventory, file, Options with { Source = "ssh" }, Noon);

        if (conflict is null) plan.Added.Single().JumpHost.ShouldBe("gate");
        else plan.Problems.Single().ShouldMention($"gate ... {conflict} ... user deploy ... port 22");
    }

    [Fact]
    public void CreatePlan_HostsFromOtherOrigin_RequiresAdopt()
    {
        var inventory = ImportNewHosts([], "name,address\nweb-1,a\nweb-2,a");
        inventory["web-2"] = inventory["web-2"] with { Source = null };
        const string Csv = "name,address\nweb-1,a\nweb-2,a";

        CreatePlan(inventory, Csv, Options with { Source = "other" }).Problems.ShouldMentionEach(
            "Line 2 ... web-1 ... cmdb ... take over", "Line 3 ... web-2 ... manually ... take over");
        CreatePlan(inventory, Csv, Options with { Source = "other", Adopt = true }).Changed.Length.ShouldBe(2);
    }

    [Fact]
    public void CreatePlan_MostHostsMissing_RequiresAllowMissing()
    {
        var inventory = ImportNewHosts([], "name,address\n" + string.Concat(Enumerable.Range(1, 30).Select(n => $"web-{n},a\n")));

        const string SingleHostCsv = "name,address\nweb-1,a";

        CreatePlan(inventory, SingleHostCsv).Problems.ShouldMentionEach("29 ... 30 ... cmdb ... --allow-missing");
        CreatePlan(inventory, SingleHostCsv, Options with { AllowMissing = true }).Missing.Length.ShouldBe(29);
    }

    [Fact]
    public void CreatePlan_HostsBecomeAliases_DoesNotRequireAllowMissing()
    {
        var inventory = ImportNewHosts([], "name,address\n" + string.Concat(Enumerable.Range(1, 40).Select(n => $"web-{n},a{n}\nw{n},a{n}\nfront{n},a{n}\n")));
        var config = string.Concat(Enumerable.Range(1, 40).Select(n => $"Host web-{n} w{n} front{n}\n  HostName a{n}\n"));

        var plan = HostImportPlanner.CreatePlan(inventory, HostFileTestHelper.ReadFile(config), Options, Noon);

        plan.Problems.ShouldBeEmpty();
        plan.Missing.Length.ShouldBe(80);
    }

    [Theory]
    [InlineData("name,address\nweb-1,-oProxyCommand=x", "Line 2 ... web-1 address")]
    [InlineData("name,jump\nweb-1,gate", "gate ... web-1 ... not in the inventory")]
    [InlineData("name,jump\na,b\nb,a", "cycle: a -> b -> a.")]
    public void CreatePlan_InvalidHost_ReportsProblem(string file, string problem) => CreatePlan([], file).Problems.ShouldContainMention(problem);

    [Fact]
    public void CreatePlan_NoEnvironmentOrUser_ReportsProblems() => CreatePlan([], "name\nweb-1", new("cmdb")).Problems.ShouldMentionEach(
        "Line 2 ... web-1 ... no environment", "Line 2 ... web-1 ... no user");

    [Fact]
    public void CreatePlan_SkippedHost_StaysWithItsJumpHost()
    {
        var inventory = ImportNewHosts([], "name,jump\ngate,\nweb-1,gate\nweb-2,\nweb-3,");
        HostImportPlan Plan(string text) => HostImportPlanner.CreatePlan(inventory, HostFileTestHelper.ReadFile(text), Options, Noon);

        var plan = Plan("web-1 ansible_port=2222 ansible_password=x\nweb-2");

        plan.Changed.ShouldBeEmpty();
        plan.Missing.Select(h => h.Name).ShouldBe(["web-3"]);
        Plan("web-1 ansible_password=x").Problems.ShouldContainMention("web-1 ... ansible_password");
    }

    [Fact]
    public void CreatePlan_ExportedHost_KeepsEverySetting()
    {
        var gate = new InventoryHost { Name = "gate", Address = "192.0.2.1", User = "ops", Environment = TargetEnvironment.Prod, Source = "cmdb" };
        InventoryHost[] hosts =
        [
            gate with { Certificate = true, LoginProfile = true, NetworkSegment = "dmz", Labels = gate.Labels.Add("passive", "true").Add("group", "a b") },
            gate with { Name = "web", Port = 2222, JumpHost = "gate", KeyCredential = "key", BecomeCredential = "sudo", KeyExchange = "curve25519-sha256" },
        ];

        var file = HostFileTestHelper.ReadFile($"[{string.Join(',', hosts.Select(host => JsonSerializer.Serialize(host, WireJson.Options)))}]");

        var added = HostImportPlanner.CreatePlan(ImmutableDictionary<string, InventoryHost>.Empty, file, Options, Noon).Added;
        added.Length.ShouldBe(2);
        hosts.Zip(added, HostFieldDefinitions.Schema.ListChangedFields).SelectMany(fields => fields).ShouldBeEmpty();
    }

    private static HostImportPlan CreatePlan(Dictionary<string, InventoryHost> inventory, string csv, HostImportOptions? options = null) =>
        HostImportPlanner.CreatePlan(inventory, HostFileTestHelper.ReadFile(csv, HostFileFormat.Csv), options ?? Options, Noon);

    private static Dictionary<string, InventoryHost> ImportNewHosts(Dictionary<string, InventoryHost> inventory, string csv) =>
        CreatePlan(inventory, csv).Added.ToDictionary(h => h.Name, StringComparer.Ordinal);
}
