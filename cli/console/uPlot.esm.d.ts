// Gives the type checker the types of the file that the build adds to web/.
import uPlot from "uplot";
export default uPlot;
