namespace Cavra.Actors.Importers.Tests.Rundeck;

public sealed class RundeckNodeFilterTests
{
    [Theory]
    [InlineData("web-1,web-2", "web-1, web-2")]
    [InlineData("name: web-.*", "web-*")]
    [InlineData(".*", "all")]
    [InlineData("tags: web+fra !tags: old", "group=web, group=fra, group!=old")]
    [InlineData("tags: web,app name: a.*", "name=a*, group=web|app")]
    [InlineData("os-family: unix", "os-family=unix")]
    [InlineData("tags: ${option.env}", "group={{inputs.env}}")]
    [InlineData("${option.env}", "{{inputs.env}}")]
    [InlineData("name: /web-(1|2)/", "{{inputs.target_hosts}}")]
    public void Import_NodeFilter_BecomesSelector(string filter, string selector)
    {
        var imported = LoadedImport.FromSource($$"""
            - name: X
              options: [{name: env, value: blue}]
              nodefilters: {filter: '{{filter}}'}
              sequence: {commands: [{exec: uptime}]}
            """);

        imported.Runbook.Steps[0].Hosts.ShouldBe([selector]);
        imported.Missing.Count.ShouldBe(selector.Contains("target_hosts") ? 1 : 0);
    }

    [Theory]
    [InlineData("filter: 'tags: web', filterExclude: 'name: web-3'", "group=web, name!=web-3")]
    [InlineData("filter: 'tags: web', filterExclude: 'name: web-3,web-4'", "group=web, name!=web-3|web-4")]
    [InlineData("filter: '.*', filterExclude: web-9.*", "name!=web-9*")]
    [InlineData("filter: web-1, filterExclude: 'tags: old'", "name=web-1, group!=old")]
    [InlineData("filter: 'tags: web', filterExclude: '!tags: blue'", "group=web, group=blue")]
    [InlineData("filterExclude: 'name: /web-3/'", "name!=web-3")]
    [InlineData("include: {tags: web}, exclude: {name: [web-3, web-4]}", "group=web, name!=web-3|web-4")]
    [InlineData("include: 'tags: web', exclude: 'name: web-3'", "group=web, name!=web-3")]
    [InlineData("filter: 'tags: web tags: app'", "group=web|app")]
    public void Import_ExcludeFilter_BecomesNegatedSelector(string filters, string selector)
    {
        var imported = LoadedImport.FromSource($"- name: X\n  nodefilters: {{{filters}}}\n  sequence: {{commands: [{{exec: uptime}}]}}\n");

        imported.Runbook.Steps[0].Hosts.ShouldBe([selector]);
        imported.Missing.ShouldBeEmpty();
    }

    /// <summary>
    /// Rundeck excludes only nodes that match all of the attributes, which a selector cannot express. Selectors also support only trailing
    /// wildcards.
    /// </summary>
    [Theory]
    [InlineData("filter: 'tags: web', filterExclude: 'name: web-[34]'", "the node filter tags: web and filterExclude name: web-[34]")]
    [InlineData("filter: 'tags: web', filterExclude: 'tags: old name: web-3'", "the node filter tags: web and filterExclude tags: old name: web-3")]
    [InlineData("filter: 'tags: web !tags: old !name: web-3'", "the node filter tags: web !tags: old !name: web-3")]
    [InlineData("filter: 'name: web-.*,db-1'", "the node filter name: web-.*,db-1")]
    public void Import_FilterWithoutSelectorEquivalent_ReportsWholeFilter(string filters, string missing)
    {
        var imported = LoadedImport.FromSource($"- name: X\n  nodefilters: {{{filters}}}\n  sequence: {{commands: [{{exec: uptime}}]}}\n");

        imported.Runbook.Steps[0].Hosts.ShouldBe(["{{inputs.target_hosts}}"]);
        imported.Missing.ShouldBe(["2: " + missing]);
    }

    [Fact]
    public void Import_UnknownNodeFilterField_IsReported() => LoadedImport.FromSource("""
        - name: X
          nodefilters:
            filter: web-1
            zone: fra
          sequence: {commands: [{exec: uptime}]}
        """).Missing.ShouldBe(["4: zone in nodefilters"]);
}
