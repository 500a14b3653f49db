using System.Globalization;
using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Legends;
using OxyPlot.Series;

namespace Quorate.Report;

/// <summary>Draws a line chart as SVG. A system has the same color and marker in every chart.</summary>
internal sealed class Plot
{
    private const string NumberFormat = "#,0.###";

    private static readonly (string Color, MarkerType Marker)[] s_systems =
    [
        ("#0072B2", MarkerType.Circle),
        ("#D55E00", MarkerType.Square),
        ("#666666", MarkerType.Triangle),
    ];

    private readonly PlotModel _model = new()
    {
        Background = OxyColors.White,
        DefaultFont = "Arial",
        Padding = new OxyThickness(20),
    };

    public Plot(string x, string y, bool isLogarithmic)
    {
        foreach (var (title, position) in new[] { (x, AxisPosition.Bottom), (y, AxisPosition.Left) })
        {
            Axis axis = isLogarithmic ? new LogarithmicAxis() : new LinearAxis { Minimum = 0 };
            (axis.Title, axis.Position, axis.StringFormat, axis.MajorGridlineStyle) = (title, position, NumberFormat, LineStyle.Dot);
            (axis.MinimumPadding, axis.MaximumPadding, axis.AxisTitleDistance) = (0.04, 0.04, 14);
            if (isLogarithmic)
                axis.LabelFormatter = LabelPowerOfTen;
            _model.Axes.Add(axis);
        }
        _model.Legends.Add(
            new Legend
            {
                LegendPlacement = LegendPlacement.Outside,
                LegendPosition = LegendPosition.RightTop,
                LegendSymbolLength = 40,
                LegendLineSpacing = 6,
            }
        );
    }

    public void Add(int system, string title, IEnumerable<(double X, double Y)> points, bool isDashed = false)
    {
        var color = OxyColor.Parse(s_systems[system].Color);
        var series = new LineSeries
        {
            Title = title.PadRight(2 * title.Length + 4), // prevents clipping when the viewer substitutes a wider font
            Color = color,
            MarkerFill = color,
            MarkerType = s_systems[system].Marker,
            LineStyle = isDashed ? LineStyle.Dash : LineStyle.Solid,
        };
        series.Points.AddRange(points.Select(static point => new DataPoint(point.X, point.Y)));
        _model.Series.Add(series);
    }

    /// <summary>Omits the labels between powers of ten, which would overlap.</summary>
    private static string LabelPowerOfTen(double value) =>
        double.IsInteger(Math.Round(Math.Log10(value), 6)) ? value.ToString(NumberFormat, CultureInfo.InvariantCulture) : "";

    public string ToSvg() =>
        new SvgExporter
        {
            Width = 880,
            Height = 440,
            UseVerticalTextAlignmentWorkaround = true,
        }.ExportToString(_model);
}
