using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Tests.Inventories;

/// <summary>Tests CSV, JSON and SSH configuration files in the forms that editors, spreadsheets and users produce.</summary>
public sealed class HostFileReaderTests
{
    private const string Csv =
        "name,address,port,user,environment,Role,labels\nweb-1,192.0.2.1,2222,deploy,dev,web,site=fra tier=1\nweb-2,,,deploy,prod,\"web\",\n";

    private static readonly string[] ExpectedHosts = ["web-1 deploy@192.0.2.1:2222 Dev role=web site=fra tier=1", "web-2 deploy@-:- Prod role=web"];

    [Fact]
    public void Read_CsvEncodingAndDelimiterVariants_ReturnsSameHosts()
    {
        var forms = new Dictionary<string, byte[]>
        {
            ["plain"] = Encoding.UTF8.GetBytes(Csv),
            ["byte-order mark"] = [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Csv)],
            ["UTF-16"] = [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Csv)],
            ["UTF-16 big endian"] = [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(Csv)],
            ["Windows line ends"] = Encoding.UTF8.GetBytes(Csv.Replace("\n", "\r\n", StringComparison.Ordinal)),
            ["old Mac line ends"] = Encoding.UTF8.GetBytes(Csv.Replace('\n', '\r')),
            ["semicolons"] = Encoding.UTF8.GetBytes(Csv.Replace(',', ';')),
            ["tabs"] = Encoding.UTF8.GetBytes(Csv.Replace(',', '\t')),
            ["Excel's hint"] = Encoding.UTF8.GetBytes("sep=;\n" + Csv.Replace(',', ';')),
            ["empty rows"] = Encoding.UTF8.GetBytes("\n" + Csv.Replace("\n", "\n,,,,,,\n\n", StringComparison.Ordinal)),
            ["blanks"] = Encoding.UTF8.GetBytes(Csv.Replace(",", " , ", StringComparison.Ordinal)),
            ["no last line end"] = Encoding.UTF8.GetBytes(Csv.TrimEnd('\n')),
        };

        foreach (var (form, bytes) in forms)
        {
            HostFileTestHelper.FormatHosts(HostFileReader.Read(bytes, HostFileFormat.Csv)).ShouldBe(ExpectedHosts, form);
            if (form != "Excel's hint") HostFileTestHelper.FormatHosts(HostFileReader.Read(bytes, null)).ShouldBe(ExpectedHosts, form + ", format found by content");
        }
    }

    [Fact]
    public void Read_JsonWithCommentsAndTrailingCommas_ReturnsHosts() =>
        HostFileTestHelper.FormatHosts("""
            // exported on Monday
            [
              {"name": "web-1", "address": "192.0.2.1",},
            ]
            """).ShouldBe(["web-1 ?@192.0.2.1:-"]);

    [Theory]
    [InlineData("hostname;ip\nweb-1;192.0.2.1", "web-1 ?@192.0.2.1:-")]
    [InlineData("name;hostname\nweb-1;web-1.example.com", "web-1 ?@web-1.example.com:-")]
    [InlineData("Host Name;IP Address;SSH Port\nweb-1;192.0.2.1;22", "web-1 ?@192.0.2.1:22")]
    [InlineData("name\nweb-1", "web-1 ?@-:-")]
    [InlineData("name,port\nweb-1,22.0", "web-1 ?@-:22")]
    [InlineData("Name;Internal IP;Role\nweb-1;192.0.2.1;web", "web-1 ?@192.0.2.1:- role=web")]
    [InlineData("Name,Instance ID,Private IP address\nweb-1,i-0abc,192.0.2.1", "web-1 ?@192.0.2.1:- instance_id=i-0abc")]
    [InlineData("VM,IP (internal)\nweb-1,192.0.2.1", "web-1 ?@192.0.2.1:-")]
    [InlineData("Server Name,IPv4\nweb-1,192.0.2.1", "web-1 ?@192.0.2.1:-")]
    [InlineData("name,private_dns,private_key\nweb-1,web-1.internal,abc", "web-1 ?@-:- private_dns=web-1.internal")]
    [InlineData("name,tags\nweb-1,\"web, site=fra, tier:1\"", "web-1 ?@-:- group=web site=fra tier=1")]
    [InlineData("name,groups\nweb-1,\"web,blue\"", "web-1 ?@-:- group=blue web")]
    [InlineData("name,env\nweb-1,Production", "web-1 ?@-:- Prod")]
    public void Read_CsvWithCommonColumnNames_MapsColumns(string text, string host) =>
        HostFileTestHelper.FormatHosts(text, HostFileFormat.Csv).ShouldBe([host]);

    [Theory]
    [InlineData(
        "Servers of 2026,,\n\nname,address,user\nweb-1,a,b",
        "Line 1 ... column names ... line 3")]
    [InlineData(
        "a,b\n1,2",
        "Line 1 ... column names ... Found: a, b")]
    [InlineData("name,port\nweb-1,22,x", "Line 2 ... 3 fields ... 2 columns")]
    [InlineData("name,port\nweb-1,22.5", "Line 2: '22.5' ... port")]
    [InlineData("name,role,Role\nweb-1,a,b", "Line 1: Two columns are named 'role'.")]
    [InlineData("name,port\n,22", "Line 2: The host has no name.")]
    [InlineData("name,port\nweb-1,22\nweb-1,23", "Line 3 ... web-1 ... twice ... line 2")]
    [InlineData("name,role\nweb-1,\"open\nweb-2,x", "Line 2: Invalid CSV")]
    [InlineData("name,env\nweb-1,qa\nweb-2,qa", "Line 2: 'qa' ... --environment-map qa=staging ... environment_map")]
    [InlineData("name,Site (new),site-new\nweb-1,a,b", "Line 1 ... same label ... 'site_new'")]
    [InlineData("name,host_key\nweb-1,ssh-ed25519 AAAA", "Line 2 ... 'ssh-ed25519 AAAA' ... corrupted")]
    [InlineData("name,port", "The file lists no hosts.")]
    [InlineData("", "The file is empty.")]
    public void Read_InvalidCsv_ReportsLineAndReason(string text, string problem) =>
        HostFileTestHelper.ReadFile(text, HostFileFormat.Csv).Problems.ShouldMentionEach(problem);

    [Fact]
    public void Read_LegacyCodePage_ReportsLine()
    {
        var file = HostFileReader.Read([.. "name,site\nweb-1,K"u8, 0xF6, .. "ln\n"u8], null);

        file.Problems.ShouldMentionEach("Line 2 ... not UTF-8 ... F6");
    }

    [Fact]
    public void Read_Utf16WithoutByteOrderMark_IsRefused() =>
        HostFileReader.Read(Encoding.Unicode.GetBytes(Csv), null).Problems.ShouldMentionEach("Line 1 ... not UTF-8");

    [Theory]
    [InlineData("""[{"name": "web-1", "address": "192.0.2.1", "port": 2222, "user": "deploy", "labels": {"role": "web"}}]""")]
    [InlineData("""{"items": [{"name": "web-1", "address": "192.0.2.1", "port": 2222, "user": "deploy", "role": "web", "version": 7}]}""")]
    [InlineData("""{"hosts": [{"name": "web-1", "ip": "192.0.2.1", "port": "2222", "user": "deploy", "role": "web"}]}""")]
    [InlineData("- {name: web-1, address: 192.0.2.1, port: 2222, user: deploy, role: web}")]
    [InlineData("""[{"name": "web-1", "ip": "192.0.2.1", "port": 2222, "user": "deploy", "tags": [{"Key": "role", "Value": "web"}]}]""")]
    public void Read_JsonOrYamlListVariants_ReturnsSameHost(string text) => HostFileTestHelper.FormatHosts(text).ShouldBe(["web-1 deploy@192.0.2.1:2222 role=web"]);

    [Theory]
    [InlineData("[1]", "Entry 1 ... object")]
    [InlineData("""[{"address": "x"}]""", "Entry 1 has no 'name'.")]
    [InlineData("[]", "The file lists no hosts.")]
    [InlineData("""[{"name": "a", "name": "b"}]""", "Not valid JSON")]
    public void Read_InvalidJsonList_ReportsProblem(string text, string problem) =>
        HostFileTestHelper.ReadFile(text, HostFileFormat.Json).Problems.Single().ShouldMention(problem);

    [Fact]
    public void Read_EnvironmentAliasMap_MapsEnvironmentNames()
    {
        var map = EnvironmentAliasMap.Parse("test=staging, QA = prod");

        var file = HostFileReader.Read("name,env\nweb-1,Test\nweb-2,qa\nweb-3,dev"u8, HostFileFormat.Csv, map);

        file.Hosts.Select(h => h.Environment).ShouldBe([TargetEnvironment.Staging, TargetEnvironment.Prod, TargetEnvironment.Dev]);
        EnvironmentAliasMap.Parse("test").ShouldBeNull();
        EnvironmentAliasMap.Parse("test=moon").ShouldBeNull();
    }

    /// <summary>Each file follows the escaping rules of its format: the backslash is doubled where it is an escape character.</summary>
    [Theory]
    [InlineData("Host web-1\n  User CORP\\ann\n")]
    [InlineData("Host web-1\n  User \"CORP\\\\ann\"\n")]
    [InlineData("Host *\n  User CORP\\ann\nHost web-1\n")]
    [InlineData("name,user\nweb-1,CORP\\ann\n")]
    [InlineData("""[{"name": "web-1", "user": "CORP\\ann"}]""")]
    [InlineData("[web]\nweb-1 ansible_user=CORP\\\\ann\n")]
    [InlineData("[web]\nweb-1 ansible_user='CORP\\ann'\n")]
    [InlineData("[web]\nweb-1\n[web:vars]\nansible_user=CORP\\ann\n")]
    [InlineData("[web]\nweb-1\n[web:vars]\nansible_user=\"CORP\\\\ann\"\n")]
    [InlineData("all:\n  hosts:\n    web-1: {ansible_user: 'CORP\\ann'}\n")]
    public void Read_DomainUserInAnyFormat_ReturnsSameUser(string text) =>
        HostFileTestHelper.ReadFile(text).Hosts.ShouldHaveSingleItem().User.ShouldBe("CORP\\ann");

    [Fact]
    public void Read_ProxyJumpWithDomainUser_KeepsFullUserName() =>
        HostFileTestHelper.ReadFile("Host a\n  ProxyJump ssh://ann@corp.example@gate:2200\n").Hosts
            .Single(host => host.Name == "gate").User.ShouldBe("ann@corp.example");

    [Fact]
    public void Read_SeveralAddressColumns_UsesOneAndWarns()
    {
        var file = HostFileTestHelper.ReadFile("name,Private IP,Public IP,other\nweb-1,10.0.0.1,192.0.2.1,x", HostFileFormat.Csv);

        HostFileTestHelper.FormatHosts(file).ShouldBe(["web-1 ?@10.0.0.1:- other=x public_ip=192.0.2.1"]);
        file.Warnings.ShouldMentionEach("'Private IP' ... address ... 'public_ip' ... label");
    }
}
