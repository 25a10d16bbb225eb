using Cavra.Actors.Hosts;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Clouds;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Tests.Targets;

/// <summary>Checks each kind's field definitions against its record, so that a forgotten or miswired field fails here.</summary>
public sealed class TargetSchemaTests
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGaXcobsqlOEImz3ZIX6CvIlaIeMgLn3yqN7E1Y4viJh";
    private static readonly TargetSchema<InventoryHost> Hosts = HostFieldDefinitions.Schema;
    private static readonly PlannedHost Planned = new() { Name = "web-1", Address = "a", User = "u", KeyCredential = "k", HostKeys = [] };

    [Fact]
    public void Fields_Host_MatchItsJson() => AssertFieldsMatchJson(Hosts);

    [Fact]
    public void Fields_Cluster_MatchItsJson() => AssertFieldsMatchJson(KubeClusterFieldDefinitions.Schema);

    [Fact]
    public void Fields_Database_MatchItsJson() => AssertFieldsMatchJson(DatabaseFieldDefinitions.Schema);

    [Fact]
    public void Fields_Cloud_MatchItsJson() => AssertFieldsMatchJson(CloudFieldDefinitions.Schema);

    [Fact]
    public void KeepReadOnlyValues_ImportedHost_KeepsItsSourceButNotItsSettings()
    {
        var before = Hosts.CreateDefault("web-1") with { Source = "cmdb", MissingSince = DateTimeOffset.UnixEpoch, Port = 2222 };

        var after = Hosts.KeepReadOnlyValues(before, Hosts.CreateDefault("web-1"));

        Hosts.ListChangedFields(before, after).ShouldBe(["port"]);
    }

    [Fact]
    public void ListCredentialIds_Host_ReturnsTheKeyAndThePassword() =>
        Hosts.ListCredentialIds(Hosts.CreateDefault("web-1") with { KeyCredential = "key", BecomeCredential = "sudo" }).ShouldBe(["key", "sudo"]);

    [Theory]
    [InlineData(null, "shop")]
    [InlineData("pay", "pay")]
    public void Create_ClusterWithNamespaces_DefaultsToTheFirstAsWritten(string? requested, string expected)
    {
        var values = new Dictionary<string, object> { ["namespaces"] = ImmutableArray.Create("shop", "pay", "shop") };
        if (requested is not null) values["default_namespace"] = requested;

        var cluster = KubeClusterFieldDefinitions.Schema.Create("eu", values);

        cluster.Namespaces.ShouldBe(["pay", "shop"]);
        cluster.DefaultNamespace.ShouldBe(expected);
    }

    [Fact]
    public void SshOptions_EveryField_IsPinnedOnlyWhenSet()
    {
        var plain = Hosts.CreateDefault("web-1");
        foreach (var option in HostFieldDefinitions.SshOptions)
        {
            var host = option.WithValue(plain, CreateOtherValue(option, plain));

            option.FormatPlanned(option.Pin(Planned, plain)).ShouldBeNull(option.Name);
            option.FormatPlanned(option.Pin(Planned, host)).ShouldBe(SshOptionField.FormatValue(option.GetValue(host)).ShouldNotBeNull());
        }
    }

    [Theory]
    [InlineData("aes256-gcm@openssh.com,aes128-ctr", true)]
    [InlineData("a\n  Port 23", false)]
    [InlineData("a b", false)]
    [InlineData("%h", false)]
    [InlineData("", false)]
    public void Validate_SshOptionWithoutOwnRules_AcceptsOnlyOneWord(string value, bool isValid)
    {
        var text = TargetFieldFactory<InventoryHost>.CreateText("ciphers", "", 100, _ => value, (host, _) => host);
        var option = new SshOptionField(text, "Ciphers", _ => null, (planned, _) => planned);

        option.Validate(Hosts.CreateDefault("web-1")).OfType<string>().Count().ShouldBe(isValid ? 0 : 1);
    }

    private static void AssertFieldsMatchJson<T>(TargetSchema<T> kind)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        // The JSON leaves these out while they are unset.
        var plain = kind.WritableFields.Where(field => field.Name is "network_segment" or "owner_role")
            .Aggregate(kind.CreateDefault("one"), (target, field) => field.WithValue(target, "dc1"));
        kind.Fields.Select(f => f.Name).Concat(["name", "version", "updated_at", "updated_by"])
            .ShouldBe(JsonSerializer.SerializeToElement(plain, WireJson.Options).EnumerateObject().Select(p => p.Name), ignoreOrder: true);
        foreach (var field in kind.WritableFields.Where(f => !f.IsDerived))
        {
            var changed = field.WithValue(plain, CreateOtherValue(field, plain));

            GetJsonText(changed, field.Name).ShouldNotBe(GetJsonText(plain, field.Name), field.Name);
            kind.ListChangedFields(plain, changed).FirstOrDefault().ShouldBe(field.Name);
            kind.ListChangedFields(changed, field.WithValue(plain, CreateOtherValue(field, plain))).ShouldBeEmpty();
        }
    }

    private static string GetJsonText<T>(T target, string name) =>
        JsonSerializer.SerializeToElement(target, WireJson.Options).GetProperty(name).GetRawText();

    private static object CreateOtherValue<T>(TargetField<T> field, T target) => field.Shape switch
    {
        BooleanShape => true,
        IntegerShape range => (int)range.Max,
        ChoiceShape shape => shape.Choices.First(choice => !choice.Equals(field.GetValue(target))),
        ListShape => ImmutableArray.Create(HostKey),
        DictionaryShape => ImmutableSortedDictionary<string, string>.Empty.Add("role", "web"),
        _ => "other",
    };
}
