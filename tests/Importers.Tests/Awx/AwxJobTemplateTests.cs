using Cavra.Actors.Importers.Awx;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;

namespace Cavra.Actors.Importers.Tests.Awx;

public sealed class AwxJobTemplateTests
{
    [Fact]
    public void Import_DuplicateTemplateNames_GetUniqueIds()
    {
        var template = "{\"name\": \"Same name\", \"project\": {\"name\": \"P\"}, \"playbook\": \"a.yml\", \"inventory\": {\"name\": \"I\"}}";
        var folder = AwxExportSamples.ImportExport($"{{\"job_templates\": [{string.Join(',', Enumerable.Repeat(template, 300))}]}}");

        folder.Files.Select(f => f.Name).Distinct().Count().ShouldBe(300);
        folder.NextCommands.Count(n => n.StartsWith("copy them to ", StringComparison.Ordinal)).ShouldBe(1);
    }

    [Fact]
    public void Import_CompleteTemplate_CreatesRunbookHostsAndSchedules()
    {
        var folder = AwxExportSamples.ImportExport(AwxExportSamples.ShopExport);

        folder.Files.Select(f => f.Name).ShouldBe(["rb-deploy-shop.yaml", "hosts-production.json", "schedules.sh"]);
        folder.Files[0].Text.ShouldBe(AwxExportSamples.ReadSampleFile("rb-deploy-shop.yaml"));
        folder.MissingParts.ShouldAllBe(m => !m.IsOpenPoint);
        folder.NextCommands[0].ShouldStartWith("git clone --recurse-submodules https://git.example.org/ops/shop.git shop-playbooks && git -C ");
        folder.Files[2].Text.ShouldContain("cavra schedule add deploy-shop-nightly --runbook rb-deploy-shop --cron '0 3 * * *' --zone Europe/Berlin "
            + "--input release=latest --input workers=8 \"$@\"\n");
    }

    [Fact]
    public void Import_CommandWithInputsSubstituted_IsValidForAnsibleConnector()
    {
        var (connector, runbook) = (new AnsibleConnector(),
            LoadedImport.FromFolder(AwxExportSamples.ImportExport(AwxExportSamples.ShopExport), "rb-deploy-shop").Runbook);
        var inputs = new Dictionary<string, string> { ["release"] = "1.2 {{ x }} a=\"b\"", ["workers"] = "8", ["colour"] = "green" };

        var command = connector.SubstituteInputs(runbook.Steps[0].Command, inputs);

        connector.ValidateCommand(command).ShouldBeNull();
        command.Argv.ShouldContain("{\"workers\": 8}");
        command.Argv.ShouldContain("release=1.2 {{ x }} a=\"b\"");
    }

    /// <summary>The generated host file must be valid input for <c>cavra host import</c>.</summary>
    [Fact]
    public void Import_Inventory_WritesHostFileWithGroupsAndVariables()
    {
        var folder = AwxExportSamples.ImportExport(AwxExportSamples.ShopExport);

        var hosts = HostFileReader.Read(Encoding.UTF8.GetBytes(folder.Files[1].Text), null);

        hosts.Problems.ShouldBeEmpty();
        hosts.Hosts.Select(h => (h.Name, h.Address, h.Port, h.User))
            .ShouldBe([("web-1", "192.0.2.11", 2222, "deploy"), ("web-2", "192.0.2.12", null, "deploy")]);
        hosts.Hosts[0].Labels.Select(l => $"{l.Key}={l.Value}").ShouldBe(["group=inventory_production web", "role=web", "site=fra"]);
        var missing = string.Join('\n', folder.MissingParts.Select(m => m.Description));
        missing.ShouldContain("the host db-1 of Production (disabled in AWX)");
        missing.ShouldContain("secrets in the variables of Production: ansible_password, vault_token");
        missing.ShouldMention("Production ... ports, use_tls");
    }

    [Fact]
    public void Import_SecretsAnywhereInExport_NeverAppearInOutput()
    {
        const string variables = "proxy: http://ann:hunter2@proxy:3128\\ndb_password: hunter2\\nnested: {api_key: hunter2}";
        var folder = AwxExportSamples.ImportExport(AwxExportSamples.ShopExport.Replace("Brings a release to the web servers.", "The password: hunter2", StringComparison.Ordinal)
            .Replace("channel: stable", variables, StringComparison.Ordinal)
            .Replace("\"host_config_key\": \"\"", "\"host_config_key\": \"hunter2\"", StringComparison.Ordinal)
            .Replace("\"default\": \"blue\"", "\"default\": \"$encrypted$\"", StringComparison.Ordinal));

        var allOutput = string.Join(
            '\n', [.. folder.Files.Select(f => f.Text), .. folder.MissingParts.Select(m => m.Description + m.Workaround), .. folder.NextCommands]);
        foreach (var secret in new[] { "hunter2", "ghp_", "s.0123456789", "$encrypted$" }) allOutput.ShouldNotContain(secret);
        foreach (var name in new[] { "the secret proxy", "the secret db_password", "the secret nested", "the secret colour", "host_config_key" })
            allOutput.ShouldContain(name);
    }

    [Theory]
    [InlineData("", "group=inventory_prod")]
    [InlineData("all", "group=inventory_prod")]
    [InlineData("web", "group=web, group=inventory_prod")]
    [InlineData("rack7", "group=rack7, group=inventory_prod")]
    [InlineData("old", "old")]
    [InlineData("web-1,old", "web-1, old")]
    [InlineData("web:!old", "group=web, name!=old, group=inventory_prod")]
    [InlineData("all:!web", "group!=web, group=inventory_prod")]
    [InlineData("new-9", "name=new-9, group=inventory_prod")]
    [InlineData("w*", "{{inputs.target_hosts}}")]
    [InlineData("web,old", "{{inputs.target_hosts}}")]
    [InlineData("web[0]", "{{inputs.target_hosts}}")]
    [InlineData("{{ where }}", "{{inputs.target_hosts}}")]
    public void Import_Limit_BecomesSelectorWithinInventory(string limit, string selector)
    {
        var imported = AwxExportSamples.ImportTemplate($"\"limit\": \"{limit}\"");

        imported.Runbook.Steps[0].Hosts.ShouldBe([selector]);
        imported.OpenPoints.Count.ShouldBe(selector.StartsWith("{{", StringComparison.Ordinal) ? 1 : 0);
    }

    [Theory]
    [InlineData("Smart", "the inventory Smart, which selects hosts with a filter")]
    [InlineData("Local", "the inventory Local, which runs the playbook on the AWX server itself")]
    public void Import_SmartOrLocalInventory_AddsOpenPoint(string name, string openPoint)
    {
        var imported = AwxExportSamples.ImportTemplate($"\"inventory\": {{\"name\": \"{name}\", \"type\": \"inventory\"}}");

        imported.OpenPoints.Single().ShouldEndWith(openPoint);
    }

    [Theory]
    [InlineData("groups__name=web", "", "group=web")]
    [InlineData("groups__name__in=web,rack7 and name__startswith=web-", "", "group=web|rack7, name=web-*")]
    [InlineData("inventory__name=Prod", "web-1", "name=web-1, group=inventory_prod")]
    [InlineData("name=old", "", "name=old")]
    [InlineData("groups__name=web or name=old", "", null)]
    [InlineData("groups__name__icontains=we", "", null)]
    [InlineData("groups__name=nowhere", "", null)]
    public void Import_SmartInventoryFilter_BecomesSelectorWhenPossible(string filter, string limit, string? selector)
    {
        var export = AwxExportSamples.BuildExport($"\"inventory\": {{\"name\": \"Smart\", \"type\": \"inventory\"}}, \"limit\": \"{limit}\"")
            .Replace("name=web\"", filter + "\"", StringComparison.Ordinal);

        var imported = LoadedImport.FromFolder(AwxExportSamples.ImportExport(export), "rb-t");

        imported.Runbook.Steps[0].Hosts.ShouldBe([selector ?? "{{inputs.target_hosts}}"]);
        imported.OpenPoints.Count.ShouldBe(selector is null ? 1 : 0);
    }

    /// <summary>
    /// A tenant has a single inventory. A host in two AWX inventories is therefore written to the first one's file, with the groups of
    /// both.
    /// </summary>
    [Theory]
    [InlineData("", 0)]
    [InlineData("rack: b", 1)]
    public void Import_HostInTwoInventories_IsWrittenOnce(string variables, int openPointCount)
    {
        var second = $"{{\"name\": \"Test\", \"related\": {{\"hosts\": [{{\"name\": \"old\", \"variables\": \"{variables}\"}}]}}}}, ";

        var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport().Replace("\"inventory\": [", "\"inventory\": [" + second, StringComparison.Ordinal));

        folder.Files.Select(f => f.Name).ShouldBe(["rb-t.yaml", "hosts-test.json", "hosts-prod.json"]);
        var hosts = folder.Files.Skip(1).SelectMany(f => HostFileReader.Read(Encoding.UTF8.GetBytes(f.Text), null).Hosts);
        hosts.Select(h => $"{h.Name}: {h.Labels["group"]}").ShouldBe(["old: inventory_prod inventory_test", "web-1: inventory_prod web"]);
        folder.MissingParts.Count(m => m.IsOpenPoint).ShouldBe(openPointCount);
    }

    [Fact]
    public void Import_PromptOnLaunchFields_BecomeInputs()
    {
        var imported = AwxExportSamples.ImportTemplate(
            "\"ask_limit_on_launch\": true, \"ask_tags_on_launch\": true, \"ask_skip_tags_on_launch\": true, \"job_type\": \"check\"");

        imported.Runbook.Inputs.Select(i => (i.Name, i.Default)).ShouldBe([("tags", "all"), ("skip_tags", null), ("hosts", "group=inventory_prod")]);
        imported.GetCommandText().ShouldBe("site.yml --check --tags {{inputs.tags}} --skip-tags {{inputs.skip_tags}}");
        imported.Runbook.Steps[0].Hosts.ShouldBe(["{{inputs.hosts}}"]);
        imported.Runbook.Steps[0].Timeout.ShouldBe(TimeSpan.FromHours(24));
    }

    [Theory]
    [InlineData("n: 3", "{\"n\": 3}")]
    [InlineData("n: '3'", "n=3")]
    [InlineData("on_off: yes", "{\"on_off\": true}")]
    [InlineData("nothing:", "{\"nothing\": null}")]
    [InlineData("text: a b=c", "{\"text\": \"a b=c\"}")]
    [InlineData("my-name: x", "{\"my-name\": \"x\"}")]
    [InlineData("deep: {a: [1.5, x]}", "{\"deep\": {\"a\":[1.5,\"x\"]}}")]
    public void Import_ExtraVariable_KeepsItsType(string variable, string argument)
    {
        var imported = AwxExportSamples.ImportTemplate($"\"extra_vars\": \"---\\n{variable}\"");

        imported.Runbook.Steps[0].Command.Argv.ShouldBe(["site.yml", "-e", argument]);
        imported.Missing.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("mode: 0644", "the variable mode, whose value (such as 0644 or a date) could be read as more than one type")]
    [InlineData("day: 2026-01-02", "the variable day, whose value (such as 0644 or a date) could be read as more than one type")]
    [InlineData("url: 'http://{{ host }}/'", "the variable url, which is an Ansible template")]
    [InlineData("a: [", "extra_vars that cannot be parsed")]
    public void Import_UnsupportedExtraVariable_AddsOpenPoint(string variable, string openPoint)
    {
        var imported = AwxExportSamples.ImportTemplate($"\"extra_vars\": \"{variable}\"");

        imported.Runbook.Steps[0].Command.Argv.ShouldBe(["site.yml"]);
        imported.OpenPoints.Single().ShouldEndWith(openPoint);
    }

    [Fact]
    public void Import_UnsupportedTemplateFields_AreReported()
    {
        var imported = AwxExportSamples.ImportTemplate(
            "\"forks\": 5, \"allow_simultaneous\": true, \"use_fact_cache\": false, \"job_slice_count\": 1, \"strange\": {\"a\": 1}");

        imported.Missing.Select(m => m.Split(": ")[^1]).ShouldBe(["forks", "allow_simultaneous", "strange"]);
    }

    [Fact]
    public void Import_CredentialBecomeUser_AddsOpenPointWithoutValue()
    {
        var shop = AwxExportSamples.ShopExport.Replace("\"username\": \"deploy\"", "\"become_username\": \"postgres\"", StringComparison.Ordinal);

        var folder = AwxExportSamples.ImportExport(shop);

        folder.MissingParts.Single(m => m.IsOpenPoint).Description.ShouldMention("rb-deploy-shop ... become user ... Deploy key");
        folder.Files.ShouldAllBe(f => !f.Text.Contains("postgres"));
    }

    [Fact]
    public void Import_BooleanWithSecretLikeName_StaysVariable() =>
        AwxExportSamples.ImportTemplate("\"extra_vars\": \"use_token: true\"").GetCommandText().ShouldBe("site.yml -e {\"use_token\": true}");

    [Fact]
    public void Import_YamlExport_CreatesSameRunbookAsJson()
    {
        const string yaml = """
            job_templates:
            - name: T
              project: {name: P, type: project}
              inventory: {name: Prod, type: inventory}
              playbook: site.yml
              extra_vars: |-
                ---
                a: b
            """;

        var imported = LoadedImport.FromFolder(AwxExportImporter.ImportIfExport("awx.yml", yaml, AwxExportSamples.Now)!, "rb-t");

        imported.GetCommandText().ShouldBe("site.yml -e a=b");
        imported.Runbook.Steps[0].Hosts.ShouldBe(["group=inventory_prod"]);
        imported.Missing.ShouldMentionEach("4: rb-t ... inventory Prod ... missing");
    }
}
