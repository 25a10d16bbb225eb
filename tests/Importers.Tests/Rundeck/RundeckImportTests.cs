using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Tests.Rundeck;

public sealed class RundeckImportTests
{
    private const string CompleteJobYaml = """
        - name: Restart shop
          description: Restarts the shop's service.
          group: ops/web
          uuid: 7a1f
          loglevel: INFO
          timeout: 1h 30m
          options:
          - name: app-version
            description: What to check for.
            required: true
            regex: '[0-9.]+'
          - name: mode
            value: soft
            enforced: true
            values: [soft, hard]
          nodefilters:
            dispatch: {threadcount: 4, keepgoing: true}
            filter: 'tags: web'
          sequence:
            keepgoing: true
            strategy: step-first
            commands:
            - description: Restart it
              exec: sudo systemctl restart shop
            - script: |
                set -eu
                echo "@option.mode@" '${option.app-version}'
        """;

    [Fact]
    public void Import_YamlJob_MapsAllFields()
    {
        var imported = LoadedImport.FromSource(CompleteJobYaml);

        var runbook = imported.Runbook;
        imported.Missing.ShouldBeEmpty();
        (runbook.RunbookId, runbook.Title, runbook.Description).ShouldBe(("rb-restart-shop", "Restart shop", "Restarts the shop's service."));
        runbook
            .Inputs.Select(i => (i.Name, i.Required, i.Default, i.Pattern))
            .ShouldBe([("app_version", true, null, "[0-9.]+"), ("mode", false, "soft", null)]);
        runbook.Inputs[1].Enum.ShouldBe(["soft", "hard"]);
        runbook.Steps.Select(s => s.Name).ShouldBe(["Restart it", "echo \"@option.mode@\" '${option.app-version}'"]);
        runbook.Steps[0].Command.Argv.ShouldBe(["sudo", "systemctl", "restart", "shop"]);
        imported.GetCommandText(1).ShouldBe("set -eu\necho \"{{inputs.mode}}\" {{inputs.app_version}}");
        foreach (var step in runbook.Steps)
        {
            step.Hosts.ShouldBe(["group=web"]);
            (step.Rollout.AtOnce.ToString(), step.Rollout.StopAfter.ToString()).ShouldBe(("4", "100%"));
            (step.Timeout, step.OnFailure).ShouldBe((TimeSpan.FromMinutes(90), OnFailure.Continue));
        }
    }

    /// <summary>Flags that change a job's behavior are reported, unless Cavra already behaves the same way.</summary>
    [Fact]
    public void Import_UnsupportedFlags_AreReported()
    {
        var changed = CompleteJobYaml.Replace("uuid: 7a1f", "multipleExecutions: true\n  nodesSelectedByDefault: false", StringComparison.Ordinal)
            .Replace("- script: |", "- interpreterArgsQuoted: true\n      autoSecureInput: true\n      script: |", StringComparison.Ordinal);

        var missing = string.Join('\n', LoadedImport.FromSource(changed).Missing);

        foreach (var field in new[] { "multipleExecutions: true", "nodesSelectedByDefault: false", "interpreterArgsQuoted of", "autoSecureInput of" })
            missing.ShouldContain(field);
        LoadedImport
            .FromSource(CompleteJobYaml.Replace("uuid: 7a1f", "multipleExecutions: false\n  nodesSelectedByDefault: true", StringComparison.Ordinal))
            .Missing.ShouldBeEmpty();
    }

    [Fact]
    public void Import_XmlJob_CreatesSameRunbookAsYaml()
    {
        const string xml = """
            <joblist><job>
              <name>Restart shop</name><description>Restarts the shop's service.</description><group>ops/web</group><uuid>7a1f</uuid><loglevel>INFO</loglevel>
              <timeout>1h 30m</timeout>
              <context><project>x</project><options preserveOrder='true'>
                <option name='app-version' required='true' regex='[0-9.]+'><description>What to check for.</description></option>
                <option name='mode' value='soft' enforcedvalues='true' values='soft,hard' />
              </options></context>
              <nodefilters><filter>tags: web</filter></nodefilters>
              <dispatch><threadcount>4</threadcount><keepgoing>true</keepgoing></dispatch>
              <sequence keepgoing='true' strategy='step-first'>
                <command><description>Restart it</description><exec>sudo systemctl restart shop</exec></command>
                <command><script><![CDATA[set -eu
            echo "@option.mode@" '${option.app-version}'
            ]]></script></command>
              </sequence>
            </job></joblist>
            """;

        LoadedImport.FromSource(xml).Text.ShouldBe(LoadedImport.FromSource(CompleteJobYaml).Text);
    }

    [Fact]
    public void Import_SecureOption_BecomesCredentialWithoutValue()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              options: [{name: db-password, secure: true, valueExposed: true, value: hunter2}]
              nodefilters: {filter: web-1}
              sequence: {commands: [{exec: "login --password '${option.db-password}'"}]}
            """);

        imported.Text.ShouldNotContain("hunter2");
        var credential = imported.Runbook.Steps[0].Credentials.ShouldHaveSingleItem();
        (credential.Id, credential.Env).ShouldBe(("cred-db-password", "SECRET_DB_PASSWORD"));
        imported.GetCommandText().ShouldBe("login --password \"${SECRET_DB_PASSWORD}\"");
        imported.Missing.ShouldBe(["2: the secret db-password"]);
    }

    [Fact]
    public void Import_UnsupportedParts_AreReportedWithPlaceholderSteps()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              schedule: {crontab: '0 0 * * * ? *'}
              notification: {onfailure: {email: {recipients: a@example.com}}}
              options:
              - {name: list, multivalued: true, delimiter: ','}
              nodefilters: {filter: web-1}
              sequence:
                commands:
                - exec: uptime
                - jobref: {uuid: 7a1f}
                - {type: copyfile, nodeStep: true, configuration: {a: b}}
                - exec: echo ${node.name}
            - name: Second
              sequence: {commands: [{exec: uptime}]}
            """);

        imported.Runbook.Steps.Length.ShouldBe(4);
        imported.ToDoSteps.ShouldBe(["Job 7a1f", "copyfile", "echo ${node.name}"]);
        imported.OpenPoints.Count.ShouldBe(3);
        imported.Missing.ShouldMentionEach(
            "2: schedule",
            "3: notification",
            "5: ... multivalued",
            "10: ... Rundeck job 7a1f",
            "11: ... plugin copyfile",
            "12: ... : ${node.name}",
            "13: ... job Second");
    }

    private const string JobReferenceYaml = """
        - name: X
          options: [{name: host, required: true}, {name: pass, secure: true}]
          nodefilters: {filter: web-1}
          sequence:
            keepgoing: true
            commands:
            - exec: uptime
            - description: Restart it
              jobref:
                name: Restart shop
                group: ops
                args: -server-name "${option.host}" -how 'all at once' -key ${option.pass} -quick
                nodefilters: {filter: web-2}
        """;

    [Fact]
    public void Import_JobReference_BecomesUseStep()
    {
        var imported = ImportedRunbook.FromSourceFile("x.yml", JobReferenceYaml);

        imported.Text.ShouldEndWith("""
              - name: Restart it
                use: rb-restart-shop
                with:
                  how: all at once
                  server_name: "{{inputs.host}}"

            """);
        imported.UsedRunbookIds.ShouldBe(["rb-restart-shop"]);
        RunbookLoader.ValidateStandalone(imported.Text).ShouldAllBe(p => p.Code == ImportOpenPoints.ErrorCode);
        imported.MissingParts.Select(m => m.Description).ShouldBe(
            [
                "the secret pass", "keepgoing for rb-restart-shop", "-key ${option.pass} for rb-restart-shop: a secret", "-quick for rb-restart-shop",
                "nodefilters for rb-restart-shop",
            ]
        );
    }

    [Fact]
    public void Import_XmlJobReference_BecomesUseStep()
    {
        const string xml = """
            <joblist><job><name>X</name><sequence><command>
              <jobref name='Restart shop' group='ops'><arg line='-server web-1'/></jobref>
            </command></sequence></job></joblist>
            """;

        ImportedRunbook.FromSourceFile("x.xml", xml).Text.ShouldEndWith("steps:\n  - name: Restart shop\n    use: rb-restart-shop\n    with:\n      server: web-1\n");
    }

    /// <summary>With several hosts, a different order would drain all of them before the first one is back in service.</summary>
    [Theory]
    [InlineData("tags: web", "node-first", null)]
    [InlineData("tags: web", "parallel", "strategy: parallel")]
    [InlineData("web-1", "ruleset", "strategy: ruleset")]
    [InlineData("web-1", "node-first", null)]
    [InlineData("tags: web", "sequential", null)]
    public void Import_StrategyChangingStepOrder_AddsOpenPoint(string filter, string strategy, string? point)
    {
        var imported = LoadedImport.FromSource($$"""
            - name: X
              nodefilters: {filter: '{{filter}}'}
              sequence: {strategy: {{strategy}}, pluginConfig: {WorkflowStrategy: {x: null} }, commands: [{exec: drain}, {exec: restart}]}
            """);

        imported.Missing.ShouldBe(point is null ? [] : ["3: " + point]);
        imported.OpenPoints.ShouldBe(imported.Missing);
        if (point is not null) imported.Text.ShouldContain($"open_points:\n  - \"{point} (sample.yml:3): steps run sequentially");
    }

    [Fact]
    public void Import_NodeFirstOnMultipleHosts_BecomesRollingUpdate()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              nodefilters: {filter: 'tags: web', dispatch: {threadcount: 2}}
              sequence: {strategy: node-first, commands: [{exec: drain}, {script: "restart\nsleep 1"}]}
            """);

        imported.Text.ShouldEndWith("""
            steps:
              - name: Rolling update
                hosts: group=web
                rollout: {at_once: 2}
                steps:
                  - name: drain
                    command: [drain]
                  - name: restart
                    shell: true
                    command: |
                      #!/bin/sh
                      restart
                      sleep 1

            """);
        imported.Runbook.Steps.Select(s => s.Wave?.Rollout.AtOnce.Value).ShouldBe([2, 2]);
    }

    [Fact]
    public void Import_OrchestratorRankOrderAndDisabledSteps_AreReported()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              orchestrator: {type: subset, configuration: {count: 1}}
              executionEnabled: false
              nodefilters: {filter: 'tags: web', dispatch: {rankOrder: descending}}
              sequence:
                strategy: sequential
                commands:
                - {exec: uptime}
                - {description: Wipe, exec: rm -rf /srv/cache, enabled: false}
            """);

        imported.OpenPoints.ShouldBe(["2: orchestrator", "3: executionEnabled: false", "4: rankOrder: descending"]);
        imported.Missing.ShouldContain("9: the step 'Wipe', which is disabled");
        imported.Runbook.Steps.Length.ShouldBe(1);
    }

    /// <summary>Rundeck runs a script that has no shebang line with the user's shell.</summary>
    [Theory]
    [InlineData("parts=(one two)\nfor p in \"${parts[@]}\"; do echo $p; done")]
    [InlineData("if [[ -f /x ]]; then echo x; fi")]
    [InlineData("set -euo pipefail\nls | wc -l")]
    [InlineData("source /etc/profile.d/app.sh")]
    [InlineData("diff <(ls /a) <(ls /b)")]
    [InlineData("cp conf{,.bak}")]
    [InlineData("for i in {1..5}; do echo $i; done")]
    [InlineData("name=x.tar.gz; echo ${name//./_} ${name:0:3}")]
    [InlineData("echo $HOSTNAME")]
    public void Import_ScriptWithBashSyntax_RunsUnderBash(string script) => ImportScriptArgv(script).Take(2).ShouldBe(["/bin/bash", "-c"]);

    [Theory]
    [InlineData("name=${1:-x}; echo ${name%.gz} ${#name} $((1 + 2))")]
    [InlineData("ls | wc -l # [[ not code ]]")]
    [InlineData("echo 'parts=(one)' && [ -f /x ] || exit 1; true")]
    [InlineData("awk '{print $1, $2}' /etc/passwd; (cd /srv && ls)")]
    public void Import_PosixScript_KeepsRunningInSh(string script) => ImportScriptArgv(script).ShouldBe([$"#!/bin/sh\n{script}\n"]);

    private static System.Collections.Immutable.ImmutableArray<string> ImportScriptArgv(string script) => LoadedImport.FromSource($$"""
        <joblist><job><name>X</name><nodefilters><filter>web-1</filter></nodefilters>
        <sequence><command><script><![CDATA[{{script}}]]></script></command></sequence></job></joblist>
        """).Runbook.Steps[0].Command.Argv;

    /// <summary>Rundeck inserts the value into the script text, where the shell expands it.</summary>
    [Theory]
    [InlineData("$HOME/backup", "ls ${option.dir}", null)]
    [InlineData("$HOME/backup", "ls \"${option.dir}\"", null)]
    [InlineData("~/backup", "ls ${option.dir}", null)]
    [InlineData("$(date +%F)", "ls ${option.dir}", null)]
    [InlineData("/srv/backup", "ls ${option.dir}", "/srv/backup")]
    [InlineData("\"/srv/my files\"", "ls ${option.dir}", "/srv/my files")]
    [InlineData("\"'x'\"", "ls ${option.dir}", "'x'")]
    [InlineData("'x'", "ls \"${option.dir}\"", "'x'")]
    [InlineData("'x'", "ls ${option.dir}; echo '${option.dir}'", null)]
    public void Import_ShellExpandedDefault_IsResolvedOrBecomesRequired(string value, string script, string? expected)
    {
        var imported = LoadedImport.FromSource($$"""
            <joblist><job><name>X</name><context><options><option name='dir'/></options></context><nodefilters><filter>web-1</filter></nodefilters>
            <sequence><command><exec><![CDATA[{{script}}]]></exec></command></sequence></job></joblist>
            """.Replace("name='dir'", $"name='dir' value='{System.Security.SecurityElement.Escape(value)}'", StringComparison.Ordinal));

        var input = imported.Runbook.Inputs.ShouldHaveSingleItem();
        (input.Default, input.Required).ShouldBe((expected, expected is null));
        imported.Missing.Count.ShouldBe(expected is null ? 1 : 0);
    }

    [Theory]
    [InlineData("true", "(\n  check\n) || {\n  repair\n}")]
    [InlineData("false", "(\n  check\n) || {\n  repair\n  exit 1\n}")]
    public void Import_ErrorHandler_RunsAfterFailedCommand(string keepGoing, string script) => LoadedImport.FromSource($$"""
        - name: X
          nodefilters: {filter: web-1}
          sequence:
          - exec: check
            errorhandler: {keepgoingOnSuccess: {{keepGoing}}, exec: repair}
        """).GetCommandText().ShouldBe(script);

    [Fact]
    public void Import_ScriptWithShebang_IsPassedToInterpreterAsArgument()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              options: [{name: who, required: true}]
              nodefilters: {filter: web-1}
              sequence:
                commands:
                - {script: "#!/bin/bash\n[[ -n \"$1\" ]] && echo '@option.who@'", args: "${option.who} b"}
            """);

        imported.Missing.ShouldBeEmpty();
        imported
            .Runbook.Steps[0]
            .Command.Argv.ShouldBe([
                "env",
                "input_who={{inputs.who}}",
                "/bin/bash",
                "-c",
                "#!/bin/bash\nset -- \"${input_who}\" b\n[[ -n \"$1\" ]] && echo \"${input_who}\"\n",
            ]);
    }

    [Fact]
    public void Import_OptionEmbeddedInCode_AddsPatternAndReportsIt()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              options: [{name: user}]
              nodefilters: {filter: web-1}
              sequence: {commands: [{exec: "awk '/${option.user}/ {print $1}' /etc/passwd"}]}
            """);

        imported.Runbook.Inputs[0].Pattern.ShouldNotBeNull();
        imported.Missing.ShouldHaveSingleItem().ShouldStartWith("2: arbitrary values for user");
    }

    [Fact]
    public void Import_OptionEmbeddedInLaterGroupStep_ReportsThatStep()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              options: [{name: user}]
              nodefilters: {filter: 'tags: web'}
              sequence: {commands: [{exec: uptime}, {exec: "awk '/${option.user}/ {print $1}' /etc/passwd"}]}
            """);

        imported.Missing.ShouldHaveSingleItem().ShouldMention("arbitrary values ... user ... 'awk");
    }

    [Fact]
    public void Import_UnsupportedStepInGroup_KeepsPlaceholderInGroup()
    {
        var imported = LoadedImport.FromSource("""
            - name: X
              options: [{name: dirs, multivalued: true, delimiter: ' '}]
              nodefilters: {filter: 'tags: web'}
              sequence: {commands: [{exec: drain}, {exec: 'tool --dirs=${option.dirs} ${option.dirs}'}, {exec: undrain}]}
            """);

        imported.ToDoSteps.ShouldHaveSingleItem().ShouldStartWith("tool");
        imported.Runbook.Steps.Select(s => s.Wave?.Key).ShouldBe(["steps[0]", "steps[0]", "steps[0]"]);
    }

    /// <summary>In Rundeck, the shell split the unquoted text, so each value became a separate argument.</summary>
    [Theory]
    [InlineData("rm -rf ${option.dirs}", "rm -rf {{inputs.dirs}}")]
    [InlineData("for d in ${option.dirs}; do ls $d; done", "for d in {{inputs.dirs}}; do ls $d; done")]
    public void Import_UnquotedMultivaluedOption_BecomesList(string script, string command)
    {
        var imported = ImportMultivaluedOption(script);

        var input = imported.Runbook.Inputs.ShouldHaveSingleItem();
        (input.Type, input.Default).ShouldBe((InputType.List, """["/tmp/c1","/tmp/c2"]"""));
        imported.GetCommandText().ShouldBe(command);
        imported.Missing.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("tool --dirs=${option.dirs}")]
    [InlineData("ls ${option.dirs} && echo \"${option.dirs}\"")]
    [InlineData("[[ -d /tmp ]] && ls ${option.dirs}")]
    public void Import_MultivaluedOptionWhereListIsInvalid_AddsOpenPoint(string script) =>
        ImportMultivaluedOption(script).OpenPoints.ShouldHaveSingleItem().ShouldContain("is a list");

    /// <summary>In Rundeck, these commands received all values as one argument, and the import preserves that.</summary>
    [Theory]
    [InlineData("ls \"${option.dirs}\"", " ")]
    [InlineData("tool --dirs ${option.dirs}", ",")]
    public void Import_MultivaluedOptionAsOneArgument_StaysString(string script, string delimiter)
    {
        var imported = ImportMultivaluedOption(script, delimiter);

        imported.Runbook.Inputs[0].Default.ShouldBe($"/tmp/c1{delimiter}/tmp/c2");
        (imported.OpenPoints.Count, imported.Missing.Count).ShouldBe((0, 1));
    }

    [Fact]
    public void Import_MultivaluedOptionInNodeFilter_AddsOpenPoint() =>
        ImportMultivaluedOption("ls ${option.dirs}", filter: "rack: ${option.dirs}").OpenPoints.ShouldContain("2: option dirs: multivalued");

    [Fact]
    public void Import_MultivaluedOptionPassedToJob_BecomesList()
    {
        var imported = ImportedRunbook.FromSourceFile("x.yml", """
            - name: X
              options: [{name: dirs, multivalued: true, delimiter: ' '}]
              sequence: {commands: [{jobref: {name: Clean, args: '-dirs ${option.dirs}'}}]}
            """);
        imported.Text.ShouldContain("  - name: dirs\n    type: list\n");
        imported.Text.ShouldContain("dirs: \"{{inputs.dirs}}\"");
    }

    [Fact]
    public void Import_MultivaluedDefaultWithGlob_BecomesRequired()
    {
        var input = ImportMultivaluedOption("ls ${option.dirs}", value: "/tmp/a* /tmp/b").Runbook.Inputs[0];
        (input.Type, input.Default, input.Required).ShouldBe((InputType.List, null, true));
    }

    private static LoadedImport ImportMultivaluedOption(string script, string delimiter = " ", string filter = "web-1", string? value = null) => LoadedImport.FromSource($$"""
        - name: X
          options: [{name: dirs, multivalued: true, delimiter: '{{delimiter}}', value: '{{value ?? $"/tmp/c1{delimiter}/tmp/c2"}}'}]
          nodefilters: {filter: '{{filter}}'}
          sequence: {commands: [{exec: '{{script}}'}]}
        """);

    /// <summary>Cavra passes each input value as one argument, whatever it contains.</summary>
    [Theory]
    [InlineData("-v --force", true)]
    [InlineData("/tmp/c1 /tmp/c2", true)]
    [InlineData("routine work", false)]
    public void Import_DefaultThatLooksLikeMultipleArguments_AddsOpenPoint(string value, bool isOpen) => LoadedImport.FromSource($$"""
        - name: X
          options: [{name: given, value: '{{value}}'}]
          nodefilters: {filter: web-1}
          sequence: {commands: [{exec: 'rm ${option.given}'}]}
        """).OpenPoints.ShouldBe(isOpen ? [$"2: splitting given into multiple arguments: {value}"] : []);
}
