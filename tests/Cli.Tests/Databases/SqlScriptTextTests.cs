using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;

namespace Cavra.Actors.Cli.Tests.Databases;

public sealed class SqlScriptTextTests
{
    [Theory]
    [InlineData("DELIMITER //\nCREATE PROCEDURE p() BEGIN DO 1; END//\nDELIMITER ;\nCALL p();", "CREATE PROCEDURE p() BEGIN DO 1; END|CALL p()")]
    [InlineData("DELIMITER $$\r\nDO 1; COMMIT; DO '$$'$$\r\n", "DO 1|COMMIT|DO '$$'")]
    [InlineData("delimiter ;;\nCREATE DEFINER=`a`@`%` TRIGGER t BEGIN DO 1; END ;;\nDO 2", "CREATE DEFINER=`a`@`%` TRIGGER t BEGIN DO 1; END|DO 2")]
    [InlineData("DELIMITER //\nCREATE DEFINER=a VIEW v AS SELECT 1 event; DO 2//", "CREATE DEFINER=a VIEW v AS SELECT 1 event|DO 2")]
    [InlineData("SELECT '\nDELIMITER //\n', 1 AS\ndelimiter FROM t; DO 2", "SELECT '\nDELIMITER //\n', 1 AS\ndelimiter FROM t|DO 2")]
    [InlineData("DELIMITER // -- until the end\nDO 1//\nDELIMITER ; # as before\nDO 2;", "DO 1|DO 2")]
    [InlineData("DELIMITER //\nCREATE PROCEDURE p() BEGIN DO 1; END//\nDELIMITER;\nDO 2;", "CREATE PROCEDURE p() BEGIN DO 1; END|DO 2")]
    public void Delimiter_KeepsOnlyProgramsWhole_AlsoAfterTheStatementsAreJoined(string script, string expected)
    {
        var statements = SqlScript.SplitText(script, MySqlEngine.Instance);

        string.Join('|', statements).ShouldBe(expected);
        SqlScript.SplitText(SqlScript.JoinStatements(statements, MySqlEngine.Instance), MySqlEngine.Instance).ShouldBe(statements);
    }

    [Theory]
    [InlineData("DELIMITER //\nCREATE PROCEDURE p() BEGIN DO 1;", false)]
    [InlineData("DELIMITER //\nCREATE PROCEDURE p() BEGIN DO 1; END //", false)]
    [InlineData("DELIMITER //\nCREATE PROCEDURE p() BEGIN DO 1; END //\nDELIMITER ;", true)]
    public void Prompt_InsideDelimiterLines_WaitsForTheLastOne(string typed, bool isComplete) =>
        SqlInputReader.GetState(typed, MySqlEngine.Instance).ShouldBe(isComplete ? SqlInputState.Complete : SqlInputState.Incomplete);

    [Theory]
    [InlineData("COPY (SELECT 1) TO PROGRAM 'id'")]
    [InlineData("COPY (SELECT 1) TO '/tmp/x'")]
    [InlineData("COPY t FROM STDIN")]
    [InlineData("COPY (SELECT 1; DELETE FROM t) TO STDOUT")]
    [InlineData("COPY t TO STDOUT; DELETE FROM t")]
    [InlineData("COPY t (f(a)) TO STDOUT")]
    [InlineData(@"COPY (SELECT '\') TO PROGRAM 'id' --') TO STDOUT")]
    public void Export_ThatDoesMoreThanSendRows_IsNotRecognized(string statement) => SqlExport.Parse(statement).ShouldBeNull();

    [Theory]
    [InlineData(@"SELECT größe FROM t WHERE a = 'O\'Hara'; DO 1", "SELECT größe FROM t WHERE a = 'O''Hara'; DO 1")]
    [InlineData(@"SELECT 'O\'Hara' /*! , 1 */; DO 1", @"SELECT 'O\'Hara' /*! , 1 */; DO 1")]
    public void EscapedQuote_IsDoubled_UnlessTheTextStaysAmbiguous(string sql, string expected) => MySqlQuotes.Rewrite(sql).ShouldBe(expected);

    [Fact]
    public void LongValue_InAPreview_ShowsEachDifferenceWithItsSurroundings()
    {
        var filler = string.Concat(Enumerable.Repeat("lorem ipsum ", 30));
        var post = $"{filler}<a href=\"http://old.example/a\">{filler}see http://old.example/b {filler}";
        string?[][] rows = [["-", "7", post], ["+", "7", post.Replace("old", "new", StringComparison.Ordinal)]];

        ValueDifferenceMarker.MarkUpdates(rows);

        rows[0][2]!.ShouldMatch(@"\A….{20}\[-old-\].{20}….{20}\[-old-\].{20}…\z");
        rows[1][2]!.ShouldContain("href=\"http://{+new+}.example/a");
    }
}
